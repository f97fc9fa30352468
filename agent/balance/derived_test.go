package balance

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (c *fakeChecks) isRefuted(key spec.ServerKey) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.refuted[key.Address.String()]
}

func (c *fakeChecks) verdictsOf(string) map[netip.AddrPort]Verdict {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.verdicts
}

// setEvidence is setResults with more results: ! fails for certain, x passes but fails its derived probe, z passes but should
// be paused, and g fails on a host that is gone.
func (d *director) setEvidence(results string) {
	refuted, verdicts := map[string]bool{}, map[netip.AddrPort]Verdict{}
	for i, result := range results {
		refuted[poolServer(i)] = result == '!'
		verdicts[netip.MustParseAddrPort(poolServer(i))] = map[rune]Verdict{
			'x': {Out: "no response on the VIP"}, 'z': {Paused: "connection refused"}, 'g': {Gone: true},
		}[result]
	}

	d.checks.mu.Lock()
	d.checks.refuted, d.checks.verdicts = refuted, verdicts
	d.checks.mu.Unlock()
	d.setResults(strings.NewReplacer("!", "-", "x", "+", "z", "+", "g", "-").Replace(results))
}

func TestRecommendedPool_ChoosesTheServersThatGetTraffic(t *testing.T) {
	t.Parallel()
	recommend := func(v *spec.VirtualServer) {
		v.Recommended, v.FailOpen, v.DrainTimeout = true, &spec.FailOpen{Narrow: true}, spec.DefaultDrainTimeout
	}
	hashes := func(v *spec.VirtualServer) { v.Scheduler, v.OnFailure = "sh", "" }
	needsTwo := func(v *spec.VirtualServer) { v.FailOpen, v.Quorum = nil, spec.Quorum{Weight: 4} }

	for name, test := range map[string]struct {
		roles string
		// steps are "restart", "wait", new roles after "=", or the input of setEvidence and the expected output of describePool.
		steps   []string
		options []func(*spec.VirtualServer)
	}{
		"the page moves":           {roles: "pp", steps: []string{"++ 22 up", "+- 20 up", "-- 22 up open last", "wait", "-- 22 up open last", "-+ 02 up"}},
		"only the last ones stay":  {roles: "pp", steps: []string{"++ 22 up", "+- 20 up", "wait", "-- 20 up open last"}},
		"one passes for a moment":  {roles: "pp", steps: []string{"++ 22 up", "-- 22 up open last", "wait", "+- 20 up", "-- 22 up open last"}},
		"no primary":               {roles: "pp", steps: []string{"+! 2. up", "!! 0. down", "!- 0. down"}},
		"one is really dead":       {roles: "pp", steps: []string{"++ 22 up", "-! 20 up open last", "!! 00 down", "-! 20 up open last"}},
		"none has ever passed":     {roles: "pp", steps: []string{"?? .. down", "~~ .. down", "-- .. down"}},
		"open across a restart":    {roles: "ppp", steps: []string{"++- 22. up", "--- 22. up open last", "restart", "??? 22. up", "--- 22. up open last"}},
		"a drain revives nothing":  {roles: "pp", steps: []string{"++ 22 up", "+- 20 up", "wait", "=dp", "+- 00 down"}},
		"backups that pass win":    {roles: "pb", steps: []string{"++ 20 up", "-+ 02 up backups", "wait", "-- 02 up backups open last"}},
		"primaries are preferred":  {roles: "pb", steps: []string{"++ 20 up", "-- 20 up open last"}},
		"a pause":                  {roles: "pp", steps: []string{"++ 22 up", "+z 20 up", "++ 22 up"}},
		"of at most half":          {roles: "ppp", steps: []string{"+++ 222 up", "+zz 222 up", "+z! 200 up", "!z! 020 up"}},
		"which a drain reduces":    {roles: "dp", steps: []string{"++ 02 up", "+z 02 up"}},
		"costs no quorum":          {roles: "pp", steps: []string{"++ 22 up", "+z 20 up"}, options: []func(*spec.VirtualServer){needsTwo}},
		"and calls no backup":      {roles: "ppb", steps: []string{"+++ 220 up", "z++ 020 up", "zz+ 220 up"}},
		"a restart ends it":        {roles: "pp", steps: []string{"++ 22 up", "+z 20 up", "restart", "++ 22 up"}},
		"a probe takes one out":    {roles: "pp", steps: []string{"++ 22 up", "+x 20 up", "restart", "?x 20 up", "++ 22 up"}},
		"but never the last":       {roles: "pp", steps: []string{"++ 22 up", "xx 22 up", "+x 20 up", "!x 02 up"}},
		"nor the last that serves": {roles: "dp", steps: []string{"++ 02 up", "+x 02 up"}},
		"a backup replaces it":     {roles: "pb", steps: []string{"++ 20 up", "x+ 02 up backups"}},
		"sh drains it":             {roles: "pp", steps: []string{"++ 22 up", "+x 20 up", "+! 2. up"}, options: []func(*spec.VirtualServer){hashes}},
		"the quorum stays":         {roles: "ppp", steps: []string{"+++ 222 up", "++x 220 up", "+xx 222 up"}, options: []func(*spec.VirtualServer){needsTwo}},
	} {
		t.Run(name, func(t *testing.T) {
			onDirector(t, drift.Repair, func(t *testing.T, d *director) {
				roles := test.roles
				for i, step := range test.steps {
					switch results, want, _ := strings.Cut(step, " "); {
					case step == "restart":
						d.restart(drift.Repair)
					case step == "wait":
						time.Sleep(20 * time.Second)
					case step[0] == '=':
						roles = step[1:]
					default:
						d.setEvidence(results)
						d.Set(poolOf(roles, append([]func(*spec.VirtualServer){recommend}, test.options...)...))
						if got := d.describePool(len(results)); got != want {
							t.Fatalf("step %d, results %s: got %q, want %q", i, results, got, want)
						}
					}
				}
			})
		})
	}
}

func TestStatusNamesTheDerivedProbeThatKeepsAServerOut(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.setEvidence("+x")
		d.Set(poolOf("pp", func(v *spec.VirtualServer) { v.Recommended = true }))
		d.describePool(2)

		status, _ := d.ServiceStatus("web")
		if got := status.RealServers[poolServer(1)]; got.Healthy || got.Reason != "no response on the VIP" {
			t.Errorf("the server has %+v", got.RealServerState)
		}
	})
}
