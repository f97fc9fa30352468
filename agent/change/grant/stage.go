package grant

import (
	"fmt"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// permitsEndOfStage checks every difference between the running and the stored form of a virtual server, because the end
// of its stage puts them into effect.
func (l *Limit) permitsEndOfStage(d spec.Desired, name string) error {
	stage := d.Stages[name]
	changesService := !spec.Equal(stage.Service, d.VirtualServers[name])
	removesVIP := stage.VIP != nil && d.SourceOf(stage.Service.Address) == nil
	if changesService || removesVIP {
		return fmt.Errorf("it would end a staged change of virtual server %q", name)
	}

	stored := d.RealServers[name]
	for _, servers := range []map[netip.AddrPort]spec.RealServer{stage.Servers, stored} {
		for address := range servers {
			key := spec.ServerKey{VirtualServer: name, Address: address}
			err := l.permits(d, spec.Change{Kind: spec.KindRealServer, Key: key.String()})
			if err != nil && !spec.Equal(stage.Servers[address], stored[address]) {
				return err
			}
		}
	}
	return nil
}
