package readiness

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// holderUnderReview is a holder of web, and what its Yielder has done to it.
type holderUnderReview struct {
	*Yielder
	own, other *spec.Snapshot
	recalled   bool
	actions    []string
}

func newHolderUnderReview() *holderUnderReview {
	h := &holderUnderReview{own: holderWith(proxyWorks)}
	sources := sourcesOf(nil, nil, connsync.State{})
	sources.Self = func(context.Context) *spec.Snapshot { return h.own }
	sources.Others = func(context.Context) serving.Cluster { return serving.Cluster{"d2": h.other} }

	h.Yielder = completeYielder(&Yielder{
		Gate: newGate(Config{Sources: sources}), Polled: sources, Failovers: h,
		Partners:  func() spec.Partners { return spec.Partners{"d2": "there"} },
		Instances: func() map[string]time.Duration { return map[string]time.Duration{"web": time.Hour} },
		Addresses: func() map[string]spec.AnycastAddressState { return nil },
		Yield:     func(context.Context, spec.Subject, string) { h.act("yield") },
	})
	return h
}

func (h *holderUnderReview) act(what string) { h.actions, h.recalled = append(h.actions, what), false }

func (h *holderUnderReview) Recalled(string) bool { return h.recalled }

func (h *holderUnderReview) Resume(context.Context, string) { h.act("resume") }

func (h *holderUnderReview) EndFailover(string) error {
	h.act("end")
	return nil
}

// want reviews for some seconds, and then checks the actions and the published rule.
func (h *holderUnderReview) want(t *testing.T, actions string, rule spec.Rule) {
	t.Helper()
	h.actions = nil
	for range 5 {
		h.review(t.Context())
		time.Sleep(time.Second)
	}

	ruling := h.Gate.Ruling("web", h.own.VRRPInstances["web"].Status)
	if got := strings.Join(h.actions, " "); got != actions || ruling.Rule != rule {
		t.Errorf("the actions are %q with %+v, want %q with the rule %q", got, ruling, actions, rule)
	}
}

func TestFailoverResumesOnlyAfterARescueFromTimeouts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := newHolderUnderReview()
		h.recalled, h.other = true, backupWith(proxySlow)
		h.want(t, "", spec.RuleWorse)
		h.other = backupWith(proxyDown)
		h.want(t, "", spec.RuleWorse)
		h.other = backupWith(proxyFlaps)
		h.want(t, "", spec.RuleDamped)
		h.other = backupWith(proxyWorks)
		h.want(t, "resume", "")

		for _, h.other = range []*spec.Snapshot{backupWith(proxyDown), backupWith(proxySlow, undone), nil} {
			h.recalled = true
			h.want(t, "end", "")
		}
	})
}

func TestWithoutTheAPIAHolderResignsOncePerFailure(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := newHolderUnderReview()
		for range 2 {
			h.own = holderWith(proxyDown)
			h.want(t, "yield", spec.RuleUnreadable)
			h.own = holderWith(proxyWorks)
			h.want(t, "", "")
		}
	})
}

func TestHoldDownIsPublishedWithItsEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h, began := newHolderUnderReview(), time.Now()
		h.own, h.other = holderWith(proxySlow), backupWith(proxyWorks)
		h.want(t, "yield", spec.RuleHoldDown)

		got := h.Gate.Ruling("web", h.own.VRRPInstances["web"].Status)
		if got.Until.Sub(began) != time.Second+minHoldDown || !strings.Contains(got.Fix, "lvs-agent failover web") {
			t.Errorf("%+v", got)
		}
	})
}
