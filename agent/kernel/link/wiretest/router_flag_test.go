package wiretest

import (
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/mdlayher/ndp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestKernel_AVirtualLinkIsARouterAndKeepsTheAdvertisedRoutes(t *testing.T) {
	t.Parallel()
	for family, vip := range map[spec.Family]string{spec.IPv4: "192.0.2.100/32", spec.IPv6: "2001:db8::100/128"} {
		t.Run(string(family), func(t *testing.T) {
			t.Parallel()
			network := lab.Start(t)
			h, router := network.Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64"), network.Host(t, "router", "2001:db8::1/64")
			shown(t, h, "sysctl", "-w", "net.ipv6.conf.eth0.accept_ra=1")

			isRouted := func() bool { return strings.Contains(shown(t, h, "ip", "-6", "route", "show", "default"), "proto ra") }
			lab.Eventually(t, "the host learns its default route", func() bool { return router.Do(advertiseRouter) == nil && isRouted() })

			// The second time, another program has cleared the router flag.
			k, l := open(t, h, &link.MemoryLedger{}), spec.VirtualLinkOf("eth0", 51, family)
			for range 2 {
				if err := provide(h, k, l, prefixes(vip)); err != nil {
					t.Fatal(err)
				}

				got := shown(t, h, "sysctl", "-n", "net.ipv6.conf."+l.Name+".forwarding", "net.ipv6.conf.eth0.accept_ra")
				if got != "1\n1\n" || !isRouted() {
					t.Errorf("forwarding and accept_ra are %q, and the host has its default route: %t", got, isRouted())
				}
				shown(t, h, "sysctl", "-w", "net.ipv6.conf.all.forwarding=0")
			}
		})
	}
}

func advertiseRouter() error {
	eth0, err := net.InterfaceByName("eth0")
	if err != nil {
		return err
	}
	conn, _, err := ndp.Listen(eth0, ndp.LinkLocal)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()

	return conn.WriteTo(&ndp.RouterAdvertisement{RouterLifetime: time.Hour}, nil, netip.IPv6LinkLocalAllNodes())
}
