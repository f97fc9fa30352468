package balance

import (
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type placesInMemory struct {
	all    []Place
	writes int
}

func (p *placesInMemory) Entries() ([]Place, error) { return p.all, nil }

func (p *placesInMemory) Set(all ...Place) error {
	p.all, p.writes = all, p.writes+1
	return nil
}

func TestServerOfWeightZeroKeepsItsPlaceAcrossAReboot(t *testing.T) {
	t.Parallel()
	v := spec.VirtualServer{Address: netip.MustParseAddr("192.0.2.100"), Port: 80, Scheduler: "mh"}
	first, second := netip.MustParseAddrPort("192.0.2.21:80"), netip.MustParseAddrPort("192.0.2.22:80")
	// placeOfFirst applies a weight, and returns the one by which the server is added before it gets weight 0.
	placeOfFirst := func(p *places, weight int) uint32 {
		d := spec.Desired{
			VirtualServers: map[string]spec.VirtualServer{"web": v},
			RealServers:    spec.Servers[spec.RealServer]{"web": {first: {Weight: weight}, second: {Weight: 9}}},
		}
		if err := p.update(d); err != nil {
			t.Fatal(err)
		}
		table := Compute(d, states{servers: spec.Servers[serverState]{"web": {first: {health: spec.Healthy}}}})
		p.fill(table)
		return table[KeyOf(v)].Placement.Weights[first]
	}
	disk := &placesInMemory{}
	running := &places{disk: disk}
	placeOfFirst(running, 3)
	for name, p := range []*places{running, {disk: disk}} {
		if got := placeOfFirst(p, 0); got != 3 {
			t.Errorf("process %d places it by weight %d", name, got)
		}
	}
	if placeOfFirst(running, 5); len(disk.all) != 0 || disk.writes != 2 {
		t.Errorf("%d writes have left %v", disk.writes, disk.all)
	}
	if got := placeOfFirst(&places{disk: disk}, 0); got != 9 {
		t.Errorf("a reinstalled director places it by weight %d", got)
	}
}
