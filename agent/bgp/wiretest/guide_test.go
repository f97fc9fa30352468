package wiretest

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// guide returns the routing daemon configuration under a heading of the guide.
func guide(t *testing.T, heading, daemon string) string {
	t.Helper()
	page, err := os.ReadFile("../../../templates/guides/anycast.md.tmpl")
	if err != nil {
		t.Fatal(err)
	}
	text := string(page)
	for _, next := range []string{heading, "**" + daemon + "**", "```\n"} {
		_, after, found := strings.Cut(text, next)
		if !found {
			t.Fatalf("the guide has no %q under %q", next, heading)
		}
		text = after
	}
	text, _, _ = strings.Cut(text, "```")
	return text
}

// startDaemon starts FRR or BIRD with a text of the guide.
func startDaemon(t *testing.T, h *lab.Host, heading, name string) {
	t.Helper()
	text := guide(t, heading, name)
	var err error
	if name == "FRR" {
		_, err = h.StartFRR(t.Context(), text, "bfdd", "bgpd")
	} else {
		_, err = h.StartBIRD(t.Context(), text)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// bfdStart is enough for BFD to come up, which sends a packet per second until then.
const bfdStart = 4 * time.Second

// A router with the guide's configuration sends to all directors, and excludes one that stops or is cut off. Both keep the
// route during an upgrade, and FRR during a crash too.
func TestRouterOfTheGuide(t *testing.T) {
	t.Parallel()
	for _, daemon := range []string{"FRR", "BIRD 2"} {
		t.Run(daemon, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			r := n.Host(t, "router", "192.0.2.1/24")
			startDaemon(t, r, "## Router configuration", daemon)
			wanted := []string{`{"peers":{"router":{"address":"192.0.2.1","remote_as":65000,"local_as":65001,"bfd":{},"graceful_restart":"300s"}}}`,
				`{"addresses":{"web":{"addresses":["203.0.113.100"],"peers":["router"],"withdraw_delay":"0s"}}}`}
			d1 := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"), wanted...)
			d2 := startDirector(t, n.Host(t, "d2", "192.0.2.12/24"), wanted...)
			awaitHops(t, r, "192.0.2.11", "192.0.2.12")
			time.Sleep(bfdStart)
			for _, upgrade := range []bool{true, false} {
				changes := monitorRoutes(t, r)
				if upgrade {
					d1.call(`{"suspend":true}`)
				}
				d1.end(syscall.SIGKILL)
				d1.start(wanted...)
				d1.awaitState("web", spec.AnycastAdvertised, "")
				time.Sleep(bfdStart)
				if text := changes.String(); strings.Contains(text, address) && (upgrade || daemon == "FRR") {
					t.Errorf("the route changed (upgrade: %t):\n%s", upgrade, text)
				}
				awaitHops(t, r, "192.0.2.11", "192.0.2.12")
			}
			d2.end(syscall.SIGTERM)
			awaitHops(t, r, "192.0.2.11")
			d1.call(`{"suspend":true}`)
			d1.end(syscall.SIGKILL)
			d1.start(wanted...)
			d1.awaitState("web", spec.AnycastAdvertised, "")
			time.Sleep(bfdStart)
			if err := d1.host.Isolate(); err != nil { // the resumed BFD session has its short timers again
				t.Fatal(err)
			}
			awaitHops(t, r)
		})
	}
}

// FRR and BIRD on directors announce the agent's kernel routes.
func TestRoutingDaemonsOfTheGuideAnnounceKernelRoutes(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	r := n.Host(t, "router", "192.0.2.1/24")
	startDaemon(t, r, "## Router configuration", "FRR")
	const web = `{"addresses":{"web":{"addresses":["203.0.113.100","2001:db8:1::100"],"advertise_by":"kernel_route"}}}`
	var directors []*director
	for name, daemon := range map[string]string{"d1": "FRR", "d2": "BIRD 2"} {
		h := n.Host(t, name, "192.0.2.1"+name[1:]+"/24")
		startDaemon(t, h, "### A routing daemon on the director", daemon)
		directors = append(directors, startDirector(t, h, web))
	}
	awaitHops(t, r, "192.0.2.11", "192.0.2.12")
	for _, d := range directors {
		if routes, err := d.host.Output(t.Context(), "ip", "-6", "route"); err != nil || !strings.Contains(routes, "blackhole 2001:db8:1::100 ") {
			t.Errorf("%s has no route for IPv6: %v\n%s", d.host.Name(), err, routes)
		}
		d.call(`{"up":false}`)
	}
	awaitHops(t, r)
	for _, d := range directors {
		d.call(`{"up":true}`)
	}
	awaitHops(t, r, "192.0.2.11", "192.0.2.12")
}

// The spine of the guide sends to both racks, and excludes one whose director is a last resort.
func TestRacksOfTheGuide(t *testing.T) {
	t.Parallel()
	core := lab.Start(t)
	spine := core.Host(t, "spine", "192.0.2.1/24")
	startDaemon(t, spine, "### One router and AS per rack", "FRR")
	var directors []*director
	for _, number := range []string{"101", "102"} {
		rack, top := lab.Start(t), core.Host(t, "top"+number, "192.0.2."+number+"/24")
		must(t, top.PlugInto(rack, "eth1", lab.Prefixes(t, []string{"198.51.100.1/25"})...))
		config := strings.NewReplacer("router bgp 65000", "router bgp 65"+number+"\n bgp router-id 192.0.2."+number+"\n neighbor 192.0.2.1 remote-as 65000",
			"192.0.2.1", "198.51.100.1").Replace(guide(t, "## Router configuration", "FRR"))
		_, err := top.StartFRR(t.Context(), config, "bfdd", "bgpd")
		must(t, err)
		directors = append(directors, startDirector(t, rack.Host(t, "d"+number, "198.51.100.11/25"),
			`{"peers":{"rack`+number+`":{"address":"198.51.100.1","remote_as":65`+number+`,"local_as":65001}}}`,
			`{"addresses":{"web":{"addresses":["203.0.113.100"],"peers":["rack101","rack102"]}}}`))
	}
	awaitHops(t, spine, "192.0.2.101", "192.0.2.102")
	directors[0].call(`{"up":false}`)
	awaitHops(t, spine, "192.0.2.102")
}
