package wiretest

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rtwatch"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// counted is a cache whose listing is the number of listings so far.
type counted struct {
	*rtwatch.Cache[int]
	t    *testing.T
	host *lab.Host

	listings int
	failure  error
	during   func()
}

// newCounted returns a cache that has made its first listing. IPv6 is off, because its autoconfiguration changes addresses
// and routes at times of its own.
func newCounted(t *testing.T, groups rtwatch.Groups) *counted {
	t.Helper()
	c := &counted{t: t, host: lab.Start(t).Host(t, "d1"), during: func() {}}
	if _, err := c.host.Output(t.Context(), "sh", "-c", "echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6"); err != nil {
		t.Fatal(err)
	}
	c.ip("link del eth0\nlink add spare type veth peer name peer")

	err := c.host.Do(func() error {
		c.Cache = rtwatch.NewCache(groups, func() (int, error) {
			c.listings++
			c.during()
			return c.listings, c.failure
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)

	c.expect("at first", true)
	return c
}

func (c *counted) ip(commands string) {
	c.t.Helper()
	if err := c.host.IP(c.t.Context(), commands); err != nil {
		c.t.Fatal(err)
	}
}

func (c *counted) expect(when string, wantListing bool) {
	c.t.Helper()
	before := c.listings
	got, err := c.Get()
	if listed := c.listings > before; listed != wantListing || got != c.listings || !errors.Is(err, c.failure) {
		c.t.Errorf("%s: got listing %d of %d and error %v; listed again: %t, want %t", when, got, c.listings, err, listed, wantListing)
	}
}

func TestCache_ListsOnlyAfterAChangeInItsGroups(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		groups rtwatch.Groups
		change string
		lists  bool
	}{
		"link":                   {rtwatch.Links, "link set spare mtu 1400", true},
		"address":                {rtwatch.Addresses, "addr add 192.0.2.1/24 dev spare", true},
		"route":                  {rtwatch.IPv4Routes, "route add blackhole 198.51.100.0/24", true},
		"link, for routes":       {rtwatch.IPv4Routes, "link del spare", true},
		"route, for other kinds": {rtwatch.Links | rtwatch.Addresses, "route add blackhole 198.51.100.0/24", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCounted(t, tt.groups)
			c.expect("without a change", false)

			c.ip(tt.change)
			c.expect("after the change", tt.lists)
			c.expect("once more", false)
		})
	}
}

func TestCache_MissesNoChange(t *testing.T) {
	t.Parallel()
	c := newCounted(t, rtwatch.IPv4Routes)

	var flood []string
	for i := range 2000 {
		flood = append(flood, fmt.Sprintf("route add blackhole 10.0.%d.%d/32", i/250, i%250))
	}
	c.ip(strings.Join(flood, "\n"))
	c.expect("after more notifications than the socket holds", true)
	c.expect("once more", false)

	c.ip("route del blackhole 10.0.0.1/32")
	c.during = func() { c.ip("route del blackhole 10.0.0.2/32") }
	c.expect("after a later change", true)

	c.during, c.failure = func() {}, errors.New("interrupted")
	c.expect("after a change during the listing", true)

	c.failure = nil
	c.expect("after a listing that failed", true)

	c.Close()
	c.expect("without a subscription", true)
}
