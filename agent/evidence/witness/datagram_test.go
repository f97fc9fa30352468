package witness

import (
	"testing"

	"github.com/miekg/dns"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// tracking returns a VIP whose instance tracks a script with these probes.
func tracking(probes, track string) spec.Desired {
	script := spec.Change{Kind: spec.KindCheckScript, Key: "s", Value: st.Decode[spec.CheckScript](probes)}
	return st.With(withoutService(`"track_scripts":{"s":{`+track+`}}`), script)
}

func TestOnlyATrackerThatExpectsAResponseProvidesAQuery(t *testing.T) {
	t.Parallel()
	const ping = `"udp":{"port":53,"send":"ping","expect":"pong"}`

	for name, test := range map[string]struct{ probes, track, want string }{
		"it expects a response":  {probes: ping, want: "ping"},
		"it expects none":        {probes: `"udp":{"port":53,"send":"ping"}`},
		"it checks another port": {probes: `"udp":{"port":54,"send":"ping","expect":"pong"}`},
		"it is inverse":          {probes: ping, track: `"inverse":true`},
	} {
		query, ok := queryFor(tracking(test.probes, test.track), "vi", 53)
		if string(query.payload) != test.want || ok != (test.want != "") {
			t.Errorf("%s: query %q, found: %t, want %q", name, query.payload, ok, test.want)
		}
	}
}

func TestDNSRefusalIsAFailureUnlessTheTrackerExpectsIt(t *testing.T) {
	t.Parallel()
	response := func(rcode int) []byte {
		packed, err := (&dns.Msg{MsgHdr: dns.MsgHdr{Response: true, RecursionAvailable: true, Rcode: rcode}}).Pack()
		if err != nil {
			t.Fatal(err)
		}
		return packed
	}

	for name, test := range map[string]struct {
		expected string
		response []byte
		want     bool
	}{
		"a refusal":            {"NOERROR", response(dns.RcodeRefused), true},
		"an expected refusal":  {"REFUSED", response(dns.RcodeRefused), false},
		"another error":        {"NOERROR", response(dns.RcodeNameError), false},
		"too short for a code": {"NOERROR", response(dns.RcodeRefused)[:3], false},
	} {
		query, ok := queryFor(tracking(`"dns":{"port":53,"name":"example.com","expected_rcode":"`+test.expected+`"}`, ""), "vi", 53)
		if got := query.refuses != nil && query.refuses(test.response); !ok || got != test.want {
			t.Errorf("%s: found: %t, fails: %t, want %t", name, ok, got, test.want)
		}
	}
}
