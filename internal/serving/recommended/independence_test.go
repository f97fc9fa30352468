package recommended_test

import (
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// ordinaryOptions has the alternatives for each part of a recommended service. It omits what rules a sysctl out for the whole host:
// dh, a hash on a firewall mark, an explicit removal of TCP servers, and recommended = false.
var ordinaryOptions = [][]string{
	{`"forwarding_method":"dr"`, `"forwarding_method":"nat"`, `"forwarding_method":"tunnel"`, `"forwarding_method":"nat","source_nat":{}`},
	{`"protocol":"tcp"`, `"protocol":"sctp"`, `"protocol":"udp"`, `"protocol":"udp","on_failure":"remove"`, `"protocol":"udp","one_packet":true`},
	{
		`"scheduler":"wrr"`, `"scheduler":"wlc"`, `"scheduler":"sh"`, `"scheduler":"mh"`, `"scheduler":"sh","scheduler_flags":["sh-port"]`,
		`"scheduler":"mh","scheduler_flags":["mh-fallback"]`,
	},
	{on, `"persistence":{}`},
	{on, `"follow":"vi"`},
	{on, `"health_check":{"tcp":{}}`, `"quorum":{"weight":2}`, `"sorry_server":{"address":"10.0.0.9","port":80}`},
	{on, `"notify":{"chat":{"webhook":{"url":"http://192.0.2.9/"}}}`},
}

func drawService(r *rand.Rand) []string {
	options := []string{on}
	for _, alternatives := range ordinaryOptions {
		options = append(options, alternatives[r.IntN(len(alternatives))])
	}
	return options
}

// effects is all that the defaults decide for the clients of the service web.
type effects struct {
	Derived *spec.DerivedService
	IsSet   map[string]bool
}

func effectsOf(d spec.Desired) effects {
	running := recommended.DerivationOf(d, recommended.Usual())
	e := effects{Derived: running.Values.Services["web"], IsSet: map[string]bool{}}

	for _, s := range running.Survey.IPVSSysctls() {
		// The host leaves conn_reuse_mode out wherever expire_nodest_conn is set.
		if s.Name != recommended.ConnReuseMode {
			e.IsSet[s.Name] = s.LeftOut == ""
		}
	}
	return e
}

// isOneApplication reports whether two services on one VIP send a client's connections and its UDP flows to the same server.
func isOneApplication(a, b spec.VirtualServer) bool {
	isHash := a.Scheduler == "sh" || a.Scheduler == "mh"
	return isHash && a.Scheduler == b.Scheduler && (a.Protocol == spec.UDP) != (b.Protocol == spec.UDP)
}

func TestAHashOnTCPAndUDPRemovesAFailedServerFromBoth(t *testing.T) {
	t.Parallel()

	for name, tt := range map[string]struct {
		udp  string
		want spec.FailureAction
	}{
		"same VIP and hash": {`"scheduler":"mh"`, spec.Remove},
		"another scheduler": {`"scheduler":"sh"`, spec.Quiesce},
		"another VIP":       {`"scheduler":"mh","address":"192.0.2.77"`, spec.Quiesce},
	} {
		udp := spec.Change{Kind: spec.KindVirtualServer, Key: "media", Value: st.Service(on, `"protocol":"udp"`, tt.udp)}
		d := st.With(st.State(st.Web(on, `"scheduler":"mh"`)), udp)

		running, _ := recommended.Derive(d, recommended.Usual())
		web := running.VirtualServers["web"]
		if got, _ := web.FailureAction(spec.RealServer{}); got != tt.want {
			t.Errorf("%s: the TCP service uses %s, want %s", name, got, tt.want)
		}
		if isSet := effectsOf(d).IsSet[recommended.ExpireNodestConn]; isSet != (tt.want == spec.Quiesce) {
			t.Errorf("%s: expire_nodest_conn is set: %t", name, isSet)
		}
	}
}

func TestAnUnrelatedServiceChangesNothing(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 1))

	for range 500 {
		own, other := drawService(r), append(drawService(r), `"port":81`)
		alone := st.State(st.Web(own...))
		beside := st.With(alone, spec.Change{Kind: spec.KindVirtualServer, Key: "other", Value: st.Service(other...)})

		if isOneApplication(beside.VirtualServers["web"], beside.VirtualServers["other"]) {
			continue
		}

		want := effectsOf(alone)
		if !want.IsSet[recommended.ExpireNodestConn] {
			t.Fatalf("%s rules out expire_nodest_conn", own)
		}
		if diff := cmp.Diff(want, effectsOf(beside)); diff != "" {
			t.Fatalf("%s beside %s (-alone +beside):\n%s", own, other, diff)
		}
	}
}
