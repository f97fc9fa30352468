package vrrp

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// announcementsAfterRequests returns how often a client announces in each tenth of a second. It takes over on a port whose
// budget is spent, and is then asked to announce again ten times, as by a rival that receives nothing.
func announcementsAfterRequests(t *testing.T, vips int, garp spec.GARP) (counts []int) {
	synctest.Test(t, func(t *testing.T) {
		k := newKernel()
		a := reconcilerOn(k)
		a.budget = neighbor.NewBudget(func(iface string) string { return iface })
		a.budget.Spend("eth0", neighbor.AnnouncementLimit)
		go a.Run(t.Context())

		var addresses []string
		for i := range vips {
			addresses = append(addresses, fmt.Sprintf("192.0.2.%d/32", 100+i))
		}
		c := newFakeClient(addresses...)
		c.wish.garp = garp
		a.add(c)

		for step := range 400 {
			if step <= 10 {
				c.change(activate)
				a.wake()
			}
			synctest.Wait()
			counts = append(counts, strings.Count(k.calls(), "announce"))
			time.Sleep(100 * time.Millisecond)
		}
	})
	return counts
}

func total(counts []int) (sum int) {
	for _, n := range counts {
		sum += n
	}
	return sum
}

func TestOnlyTheFirstAnnouncementIgnoresTheBudget(t *testing.T) {
	t.Parallel()
	const vips, scheduled = 4, 11
	counts := announcementsAfterRequests(t, vips, spec.DefaultGARP())

	if counts[0] != 1 || counts[11] != 1 || total(counts[12:]) != scheduled {
		t.Errorf("an announcement is late or lost: %v", counts)
	}
	for i := range len(counts) - 10 {
		if packets := total(counts[i:i+10]) * vips * packetsPerAnnouncement; packets > neighbor.AnnouncementLimit {
			t.Fatalf("%d packets in the second from step %d", packets, i)
		}
	}
}

func TestManyVIPsAndChosenRatesAreNotPaced(t *testing.T) {
	t.Parallel()
	chosen := spec.DefaultGARP()
	chosen.Rate = 2000

	for vips, garp := range map[int]spec.GARP{7: spec.DefaultGARP(), 1: chosen} {
		if counts := announcementsAfterRequests(t, vips, garp); total(counts[:10]) != 10 {
			t.Errorf("%d VIPs: %v", vips, counts[:10])
		}
	}
}
