package daemon

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// balanceOnAll creates or changes a service on all directors. service and servers are JSON.
func balanceOnAll(t *testing.T, directors []*pageDirector, name, service, servers string) {
	t.Helper()
	var v spec.VirtualServer
	var group spec.RealServerGroup
	if err := spec.Decode([]byte(`{"forwarding_method":"nat","health_check":{"tcp":{},"interval":"100ms","rise":1,"fall":1},`+service+`}`), &v); err != nil {
		t.Fatal(err)
	}
	if err := spec.Decode([]byte(`{"servers":{`+servers+`}}`), &group); err != nil {
		t.Fatal(err)
	}

	for _, d := range directors {
		if _, err := d.api.VirtualServers().Put(t.Context(), name, v, client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
		if _, err := d.api.RealServerGroups().Put(t.Context(), name, group, client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
}

// rowNamed is an expression for the row of a service or a real server.
func rowNamed(name string) string {
	return fmt.Sprintf(`[...document.querySelectorAll("#services tbody tr")].find((row) => row.querySelector(".name bdi").textContent === %q)`, name)
}

// awaitRow waits until a row shows all texts.
func (p *page) awaitRow(name string, texts ...string) {
	p.t.Helper()
	for _, text := range texts {
		p.until(fmt.Sprintf("%s?.innerText.includes(%q)", rowNamed(name), text))
	}
}

// awaitRows waits until the table lists exactly these services and real servers.
func (p *page) awaitRows(names ...string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`[...document.querySelectorAll("#services tbody .name")].map((cell) => cell.querySelector("bdi").textContent).join(" ") === %q`,
		strings.Join(names, " ")))
}

// search replaces the text of the search field, with the keyboard.
func (p *page) search(text string) {
	p.t.Helper()
	p.until(`(document.querySelector("#search").select(), true)`)
	p.do("search", chromedp.Focus("#search"), chromedp.KeyEvent("\b"+text))
}

// cutOff is an expression for the texts in the table that do not fit in their cell or in the window.
const cutOff = `[...document.querySelectorAll("#services tbody :is(th, td)")]
	.filter((cell) => cell.scrollWidth > cell.clientWidth + 1 || cell.getBoundingClientRect().right > document.documentElement.clientWidth)
	.map((cell) => cell.textContent).join("\n")`

func TestPageTellsServersApart(t *testing.T) {
	testmark.Long(t)
	const (
		refusing, expired = "[2001:db8:1234:5678:9abc:def0:1234:21]:443", "[2001:db8:1234:5678:9abc:def0:1234:22]:443"
		spare, full       = "198.51.100.71:80", "198.51.100.72:80"
		drained           = "198.51.100.41:25"

		longReason = "tls: failed to verify certificate: x509: certificate has expired or is not yet valid: " +
			"current time 2027-01-07T10:00:00Z is after 2026-12-31T23:59:59Z"
		canaries = `"198.51.100.70:80":{},"` + spare + `":{"weight":0},"` + full + `":{"upper_threshold":8}`
	)
	directors, servers := pair(t, "lb1", "lb2")
	serveWeb(t, directors)
	balanceOnAll(t, directors, "canary", `"address":"192.0.2.100","port":80`, canaries)
	balanceOnAll(t, directors, "six", `"address":"2001:db8::100","port":443`, fmt.Sprintf(`%q:{},%q:{},"[2001:db8::23]:443":{}`, refusing, expired))
	p := open(t, directors[0])
	p.awaitRow("canary", "192.0.2.100:80 ")

	balanceOnAll(t, directors, "canary", `"address":"192.0.2.101","port":8080`, canaries)
	p.awaitRow("canary", "192.0.2.101:8080 ")

	for _, d := range directors {
		if _, err := d.api.Drain(t.Context(), "mail/"+drained, client.SomeDirectors); err != nil {
			t.Fatal(err)
		}
		table, _, err := d.table.Read(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for key, service := range table {
			for _, address := range service.Order {
				if address.String() == full {
					d.table.SetConnections(ipvs.DestinationKey{Service: key, Address: address}, ipvs.Connections{Active: 1, Inactive: 7})
				}
			}
		}
	}
	servers.set(refusing, "connect: connection refused")
	servers.set(expired, longReason)
	servers.set(drained, "i/o timeout")

	p.do("hide the healthy servers", chromedp.Focus("#ill"), chromedp.KeyEvent(" "))
	p.awaitRows("canary", spare, full, "mail", drained, "six", refusing, expired)
	for _, width := range []int64{390, 800, 1000, 1280} {
		p.resize(width, 900)
		p.awaitRow(refusing, "unhealthy", "no new clients", "connect: connection refused")
		p.awaitRow(expired, longReason)
		p.awaitRow(spare, "healthy", "no new clients: weight 0")
		p.awaitRow(full, "healthy", "at upper_threshold 8: 1 open + 7 closed or inactive")
		p.awaitRow(drained, "unhealthy", "i/o timeout", "in maintenance", "lvs-agent drain --undo mail "+drained)
		if texts := eval[string](p, cutOff); texts != "" {
			t.Errorf("at %d pixels, these are cut off:\n%s", width, texts)
		}
		if wide := eval[int64](p, "document.documentElement.scrollWidth"); wide > width {
			t.Errorf("at %d pixels, the page is %d pixels wide", width, wide)
		}
	}
	p.do("show all servers", chromedp.Focus("#ill"), chromedp.KeyEvent(" "))

	p.search("drain")
	p.awaitRows("mail", drained)
	p.search("six/" + expired)
	p.awaitRows("six", expired)
	p.search("192.0.2.101:8080")
	p.awaitRows("canary", "198.51.100.70:80", spare, full)
	p.do("fold the result", chromedp.Focus("#services .fold"), chromedp.KeyEvent("\r"))
	p.awaitRows("canary")
	p.do("unfold it", chromedp.KeyEvent("\r"))
	p.awaitRows("canary", "198.51.100.70:80", spare, full)
}
