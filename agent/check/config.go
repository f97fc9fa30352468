package check

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Config is the configuration of a Checker. Only the last three fields are optional.
type Config struct {
	// Prober runs the checks: a probe.Network, or AlwaysHealthy.
	Prober Prober
	// Starter runs some checks without a goroutine: a probe.Connector, or NoStarter.
	Starter Starter
	// Log receives health changes at level Info, and single results at Debug.
	Log *slog.Logger
	// Changed is called when results change the health of a target. It receives the names of the affected virtual servers,
	// or none for a script. It must not block, and may call the Checker. Set never calls it, even if it changes a target's
	// health.
	Changed func(virtualServers ...string)
	// Publish receives the health changes of scripts. It must not block or call the Checker.
	Publish func(...spec.Event)
	// Presence reports which virtual addresses are inactive here.
	Presence Presence
	// Rivals returns the databases that the other directors check with a script. It is called while that script cannot
	// verify its role, and returns when the context is done.
	Rivals func(ctx context.Context, script string) []Rival
	// LocalFull is called after each round in which a check script finds the database on a port full.
	LocalFull func(port uint16)
	// Replication receives the replication state from each round of a script that selects a local primary, before the
	// result of that round counts.
	Replication func(script string, state spec.Replication)
	// Elected is called when a script that follows Patroni starts to pass, so that the partners call ReviewLeaders. It must
	// not block or call the Checker.
	Elected func()
	// Alone reports whether there are partners, and none responds before the context is done.
	Alone func(context.Context) bool
	// Jitter returns a number from 0 to below 1: the point of the interval at which the rounds of a check start. It is
	// called once for each check. Random points keep the checks of one director, or of two, from all starting together.
	Jitter func() float64

	// Files and Units are those that Prober reads, so that a change starts a round immediately. Nil means that it reads none.
	Files *probe.Files
	Units *probe.Units
	// LastTick rounds a time down to a multiple of a period, at which the agent's other periodic jobs run. A few checks
	// then start at those times. Nil means that they keep their points from Jitter.
	LastTick func(t time.Time, period time.Duration) time.Time
}

// Standalone returns the Config of a Checker outside a running director. It has no partners and no inactive addresses, and
// reports to nobody.
func Standalone(prober Prober) Config {
	return Config{
		Prober:      prober,
		Starter:     NoStarter(),
		Log:         slog.New(slog.DiscardHandler),
		Changed:     func(...string) {},
		Publish:     func(...spec.Event) {},
		Presence:    allActive{},
		Rivals:      func(context.Context, string) []Rival { return nil },
		LocalFull:   func(uint16) {},
		Replication: func(string, spec.Replication) {},
		Elected:     func() {},
		Alone:       func(context.Context) bool { return false },
		Jitter:      rand.Float64,
	}
}

type allActive struct{}

// Inactive implements Presence.
func (allActive) Inactive() map[netip.Addr]bool { return nil }
