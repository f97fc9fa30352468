package agent

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Terraform waits for the state that is read of a single address.
func TestAnycastAddress_IsReadWithItsState(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := run(t, withDataplane(t, store.InMemory(), func(p *host.Host) { p.Table = ipvs.NewFake() }))
		r.put(t, "/v1/bgp-peers/router", `{"address":"192.0.2.1","remote_as":65000,"local_as":65001}`)
		r.put(t, "/v1/anycast-addresses/web", `{"addresses":["203.0.113.100"],"peers":["router"]}`)
		r.put(t, "/v1/virtual-servers/web", `{"address":"203.0.113.100","port":80,"scheduler":"mh","scheduler_flags":["mh-fallback"],"forwarding_method":"dr"}`)
		r.put(t, "/v1/virtual-servers/web/real-servers/192.0.2.21:80", `{}`)
		r.eventually(t, `"state":"advertised"`)
		for path, want := range map[string]string{"/v1/anycast-addresses/web": `"state":"advertised"`, "/v1/bgp-peers/router": `"state":"established"`} {
			if _, answer := r.call(t, http.MethodGet, path, ""); !strings.Contains(answer, want) {
				t.Errorf("%s answers %s, want %s", path, answer, want)
			}
		}
	})
}

// A director leaves an address to others if one of them serves it as well.
func TestLastOf_NamesWhatKeepsTheOthers(t *testing.T) {
	t.Parallel()
	others := func(state spec.AnycastState) []spec.ClusterDirector {
		has := &spec.Status{AnycastStatus: spec.AnycastStatus{AnycastAddresses: map[string]spec.AnycastAddressState{"web": {State: state, Reason: "so"}}}}
		return []spec.ClusterDirector{{Name: "d2", Error: "no answer"}, {Name: "d3", Status: &spec.Status{}}, {Name: "d4", Status: has}}
	}
	away := others(spec.AnycastWithdrawn)
	away[2].Status.AnycastAddresses["web"] = spec.AnycastAddressState{State: spec.AnycastWithdrawn, Failover: true, Reason: "left"}
	leaving := others(spec.AnycastAdvertised)
	leaving[2].Status.AnycastAddresses["web"] = spec.AnycastAddressState{State: spec.AnycastAdvertised, Failover: true}
	for name, tt := range map[string]struct {
		is     spec.AnycastState
		others []spec.ClusterDirector
		want   string // "" is that it may go
	}{
		"another one announces":               {spec.AnycastAdvertised, others(spec.AnycastAdvertised), ""},
		"the others have left it to this one": {spec.AnycastWithdrawn, away, "d4: withdrawn, left"},
		"the other one is about to leave":     {spec.AnycastAdvertised, leaving, "d4 is failing over at the same time"},
		"none serves yet":                     {spec.AnycastWithdrawn, others(spec.AnycastNoPeer), ""},
		"both are a last resort":              {spec.AnycastLastResort, others(spec.AnycastLastResort), ""},
		"the others are a last resort":        {spec.AnycastAdvertised, others(spec.AnycastLastResort), "(d2 cannot be queried: no answer; d3 does not have it; d4: last_resort, so)"},
		"no other one serves":                 {spec.AnycastLastResort, others(spec.AnycastWithdrawn), "d4: withdrawn, so"},
		"no other one is known to exist":      {spec.AnycastAdvertised, nil, "no other director is known here"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := lastOf("web", tt.is, tt.others); (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
				t.Errorf("it says %q, want %q in it", got, tt.want)
			}
		})
	}
}
