package daemon

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
)

// Terraform waits for the status of a single address.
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
			if _, reply := r.call(t, http.MethodGet, path, ""); !strings.Contains(reply, want) {
				t.Errorf("%s answers %s, want %s", path, reply, want)
			}
		}
	})
}
