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
	running, values := recommended.Derive(d, recommended.Usual())
	e := effects{Derived: values.Services["web"], IsSet: map[string]bool{}}

	for _, s := range recommended.SurveyOf(running).IPVSSysctls() {
		// The host leaves conn_reuse_mode out wherever expire_nodest_conn is set.
		if s.Name != recommended.ConnReuseMode {
			e.IsSet[s.Name] = s.LeftOut == ""
		}
	}
	return e
}

func TestAnUnrelatedServiceChangesNothing(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 1))

	for range 500 {
		own, other := drawService(r), append(drawService(r), `"port":81`)
		alone := st.State(st.Web(own...))
		beside := st.With(alone, spec.Change{Kind: spec.KindVirtualServer, Key: "other", Value: st.Service(other...)})

		want := effectsOf(alone)
		if !want.IsSet[recommended.ExpireNodestConn] {
			t.Fatalf("%s rules out expire_nodest_conn", own)
		}
		if diff := cmp.Diff(want, effectsOf(beside)); diff != "" {
			t.Fatalf("%s beside %s (-alone +beside):\n%s", own, other, diff)
		}
	}
}
