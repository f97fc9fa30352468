package daemon

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/web"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// serveProxy gives directors a VIP with a check, and no virtual server.
func serveProxy(t *testing.T, directors []*pageDirector) {
	t.Helper()
	for i, d := range directors {
		putProxyCheck(t, d, "/bin/true")

		var instance spec.VRRPInstance
		err := spec.Decode(fmt.Appendf(nil, `{"virtual_router_id":51,"interface":"eth0","priority":%d,"advertisement_interval":"100ms",
			"virtual_addresses":["192.0.2.100/24"],"track_scripts":{"haproxy":{"proves_service":true}}}`, 150-50*i), &instance)
		if err == nil {
			_, err = d.api.VRRPInstances().Put(t.Context(), "proxy", instance, client.PutOptions{})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func putProxyCheck(t *testing.T, d *pageDirector, program string) {
	t.Helper()
	var script spec.CheckScript
	err := spec.Decode(fmt.Appendf(nil, `{"command":[%q],"interval":"100ms"}`, program), &script)
	if err == nil {
		_, err = d.api.CheckScripts().Put(t.Context(), "haproxy", script, client.PutOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
}

// fitsBothWidths checks the page on a phone and on a desktop, and takes a screenshot of each.
func (p *page) fitsBothWidths(name string) {
	p.t.Helper()
	for _, width := range []int64{390, 1280} {
		p.resize(width, 900)
		if got := eval[int64](p, "document.documentElement.scrollWidth"); got > width {
			p.t.Errorf("%s: the page is %d pixels wide in a window of %d", name, got, width)
		}
		p.screenshot(fmt.Sprintf("%s-%d", name, width))
	}
}

// fixedCluster is a web.Source that never changes.
type fixedCluster struct {
	spec.Cluster
	changed chan struct{}
}

func (fixedCluster) Follow() func() { return func() {} }

func (f fixedCluster) Picture() (spec.Cluster, <-chan struct{}) { return f.Cluster, f.changed }

// show opens the page of a cluster in a state that in-memory directors cannot reach.
func (p *page) show(c spec.Cluster) {
	p.t.Helper()
	live := web.NewLive(fixedCluster{c, make(chan struct{})}, context.WithCancel)
	server := httptest.NewServer(web.Files(live.Handler(http.NotFoundHandler())))
	p.t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	p.do("open the page", chromedp.Navigate(server.URL))
}

const offersOneCommand = `[...document.querySelectorAll("code")].filter((c) => c.checkVisibility()).length === 1`

func TestPageShowsAVIPWithoutIPVS(t *testing.T) {
	directors, _ := pair(t, "lb1", "lb2")
	serveProxy(t, directors)
	p := open(t, directors[0])

	p.awaitText("#verdict", "all is well")
	p.awaitText(".facts", "check script haproxypassingpassing")
	p.awaitText(".facts", "last servednow")
	p.until(`!document.querySelector("#services").checkVisibility()`)
	p.fitsBothWidths("vip-healthy")

	// One failing check is one problem, although it also causes a fault and ends the redundancy.
	putProxyCheck(t, directors[0], failingProgram)
	p.awaitText(".moves", `moved from lb1 to lb2: check script "haproxy" fails`)
	p.awaitText(".facts .bad", markupPayload)
	p.awaitText("#problems", "Not redundant. On lb1, check script haproxy fails: "+markupPayload)
	p.awaitText("#summary", "lb2 has the VIP")
	p.until(`!!document.querySelector("#verdict .sign.warn") && ` + offersOneCommand)
	p.until(`document.querySelectorAll("#problems li").length === 1`)
	if n := eval[int](p, "document.querySelectorAll('img, main script').length"); n != 0 {
		t.Errorf("a reason has become %d elements", n)
	}
	p.fitsBothWidths("vip-failing")

	// Only an outage is red.
	putProxyCheck(t, directors[1], failingProgram)
	p.awaitText("#summary", "No director has the VIP.")
	p.until(`!!document.querySelector("#verdict .sign.bad") && ` + offersOneCommand)
	p.fitsBothWidths("vip-outage")
	putProxyCheck(t, directors[1], "/bin/true")

	// The viewer's choice survives updates.
	p.until(`document.querySelector(".vip .fold").click() ?? true`)
	putProxyCheck(t, directors[0], "/bin/true")
	p.awaitText(".vip .is", "lb1")
	p.awaitText("#verdict", "all is well")
	p.until(`!document.querySelector(".facts")`)

	// Among hundreds of instances, the one that drains comes first.
	c, err := directors[0].api.Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range c.Directors {
		for i := range 300 {
			d.Status.VRRPInstances[fmt.Sprint("customer-", i)] = d.Status.VRRPInstances["proxy"]
		}
	}
	former := c.Directors[1].Status.VRRPInstances["proxy"]
	former.Drain = spec.VIPDrain{Phase: spec.VIPDraining, Connections: 12, Deadline: time.Now().Add(5 * time.Minute)}
	c.Directors[1].Status.VRRPInstances["proxy"] = former

	p.show(*c)
	p.awaitText(".facts", "draining for at most 5 min12 connections open")
	p.awaitText("#more", "Show 281 more")
	p.fitsBothWidths("vip-draining")
	p.do("list all", clickOn("#more"))
	p.until(`document.querySelectorAll(".vip").length === 301 && document.querySelectorAll(".facts").length === 5`)
}
