package relay

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// keepUnfitOut keeps the unfit backups from taking VIPs for which another host responds, and reports whether it has. That needs
// no API, and a wrong response only has the effect of the fault that the low priority replaces. As for holdings, one response
// covers a network. The next call comes within the given time.
func (p *poller) keepUnfitOut(ctx context.Context, own spec.Election, within time.Duration) bool {
	names, vips := map[network][]string{}, map[network][]spec.ElectionVIP{}
	for name, here := range own.Instances {
		if here.Unfit && here.AdvertOverdue && len(here.VIPs) > 0 {
			vip := here.VIPs[0]
			on := network{iface: vip.Interface, family: spec.FamilyOf(vip.Address)}
			names[on] = append(names[on], name)
			vips[on] = append(vips[on], spec.ElectionVIP{Address: vip.Address, MAC: anyMAC})
		}
	}

	var checks sync.WaitGroup
	var occupied atomic.Bool
	for on := range names {
		checks.Go(func() {
			if p.responds(ctx, on.iface, vips[on]) {
				p.Engine.StayOut(names[on], within)
				occupied.Store(true)
			}
		})
	}

	checks.Wait()
	return occupied.Load()
}
