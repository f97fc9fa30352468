package reach

import (
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestDirectorIsNotItsOwnRouter(t *testing.T) {
	throughA := func(p *pair) { p.a.routers, p.b.routers = []netip.Addr{p.a.address}, []netip.Addr{p.a.address} }
	onPair(t, throughA, func(t *testing.T, p *pair) { wantReason(t, p.a, "") })
}

func TestSlowNeighborTableIsNoFailure(t *testing.T) {
	onPair(t, func(p *pair) {
		p.a.watcher.Recent = func(string) ([]netip.Addr, error) {
			time.Sleep(2 * roundTime)
			return nil, nil
		}
	}, func(t *testing.T, p *pair) { wantReason(t, p.a, "") })
}

func TestFailedRemovalOfTheSourceRulesIsRetried(t *testing.T) {
	var installed bool
	var failure error

	onPair(t, func(p *pair) {
		p.a.watcher.UseOwnSource = func(interfaces map[spec.Family][]string) error {
			defer p.a.lock()()
			if failure == nil {
				installed = len(interfaces) > 0
			}
			return failure
		}
	}, func(t *testing.T, p *pair) {
		p.a.sendOnly = true
		p.pass(idleInterval)
		p.a.sendOnly, failure = false, syscall.ENOBUFS
		p.pass(idleInterval)
		if !installed {
			t.Fatal("no rules were installed")
		}

		failure = nil
		p.pass(idleInterval)
		if installed {
			t.Error("the rules stay")
		}
	})
}

func TestPartnersNameIsPrintable(t *testing.T) {
	onPair(t, func(p *pair) { p.b.watcher.Name, p.a.routerReplies = "b\n\x1b[2J", never }, func(t *testing.T, p *pair) {
		wantReason(t, p.a, spec.ReasonCutOff)
		if detail := p.a.network().Detail; strings.ContainsAny(detail, "\n\x1b") {
			t.Errorf("the detail is %q", detail)
		}
	})
}

func TestHolderDoesNotResignToAPartnerThatHasJustReturned(t *testing.T) {
	for absence := roundTime; absence < 2*holderInterval; absence += roundTime / 4 {
		onPair(t, nil, func(t *testing.T, p *pair) {
			p.a.routerReplies, p.b.stopped = never, true
			p.pass(absence)

			p.b.routerReplies, p.b.stopped = never, false
			p.pass(2 * lastCallTime)
			hadResigned := p.a.moved

			p.pass(idleInterval)
			if p.a.moved && !hadResigned {
				t.Errorf("the holder resigned after its partner had returned from an absence of %s", absence)
			}
		})
	}
}
