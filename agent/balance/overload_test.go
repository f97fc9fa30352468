package balance

import (
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

func TestOverloadLastsUntilTheLowerThreshold(t *testing.T) {
	t.Parallel()
	type reading struct {
		upper, lower, active, inactive uint32
		scheduled                      uint64
	}
	full := reading{upper: 20, active: 1, inactive: 19, scheduled: 20}

	for name, test := range map[string]struct {
		readings []reading
		want     bool
	}{
		"no limit":                  {[]reading{{inactive: 500}}, false},
		"below the limit":           {[]reading{{20, 0, 0, 19, 19}}, false},
		"closed connections count":  {[]reading{full}, true},
		"at three quarters":         {[]reading{full, {20, 0, 0, 15, 20}}, true},
		"below three quarters":      {[]reading{full, {20, 0, 0, 14, 20}}, false},
		"at lower_threshold":        {[]reading{full, {20, 5, 0, 5, 20}}, true},
		"it has had clients since":  {[]reading{full, {20, 0, 0, 18, 26}}, false},
		"the limit has been raised": {[]reading{full, {22, 0, 0, 20, 20}}, false},
	} {
		key, address := ipvs.MarkKey(1, ipvs.IPv4), netip.MustParseAddrPort("192.0.2.21:80")
		var o overloads
		var d ipvs.Destination
		for _, r := range test.readings {
			d = ipvs.Destination{UpperThreshold: r.upper, LowerThreshold: r.lower}
			var counted ipvs.DestinationStats
			counted.Connections.Active, counted.Connections.Inactive, counted.Traffic.Total.Connections = r.active, r.inactive, r.scheduled
			o.observe(&observation{
				table: ipvs.Table{key: {Destinations: map[netip.AddrPort]ipvs.Destination{address: d}}},
				stats: ipvs.Stats{key: {Destinations: map[netip.AddrPort]ipvs.DestinationStats{address: counted}}},
			})
		}
		for _, c := range []struct {
			scheduler        string
			flags            ipvs.Flags
			reached, refuses bool
		}{
			{"wrr", 0, test.want, false}, {"lblc", 0, false, false},
			{"sh", 0, test.want, test.want}, {"dh", 0, test.want, test.want}, {"mh", fallback("mh"), test.want, false},
		} {
			var service ipvs.Service
			service.Scheduler, service.Flags, service.Destinations = c.scheduler, c.flags, map[netip.AddrPort]ipvs.Destination{address: d}
			if got := o.limit(key, service, address); got.Reached != c.reached || got.Refuses != c.refuses {
				t.Errorf("%s: %+v, want %+v", name, got, c)
			}
		}
	}
}
