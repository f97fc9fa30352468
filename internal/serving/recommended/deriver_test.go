package recommended_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// edits makes random changes to a few objects, which share their addresses and names so that they affect each other.
type edits struct{ *rand.Rand }

func (e edits) oneOf(choices ...string) string { return choices[e.IntN(len(choices))] }

func (e edits) vip() string { return e.oneOf("192.0.2.100", "192.0.2.101", "10.0.0.1") }

func (e edits) service() spec.VirtualServer {
	endpoint := fmt.Sprintf(`"address":%q,"port":%s,"protocol":%q`, e.vip(), e.oneOf("22", "80", "80"), e.oneOf("tcp", "tcp", "udp"))
	if e.IntN(10) == 0 {
		endpoint = `"firewall_mark":7,"family":"ipv4"`
	}
	return st.Decode[spec.VirtualServer](fmt.Sprintf(`%s,"recommended":%s,"scheduler":%q,"forwarding_method":%q,"follow":%q`,
		endpoint, e.oneOf("true", "true", "true", "false"), e.oneOf("wrr", "mh", "sh"), e.oneOf("dr", "nat"), e.oneOf("", "", "", "i0", "i1")))
}

func (e edits) instance() spec.VRRPInstance {
	return st.Decode[spec.VRRPInstance](fmt.Sprintf(`"recommended":true,"interface":%q,"virtual_addresses":["%s/24"],"sync_group":%q%s`,
		e.oneOf("eth0", "eth1"), e.vip(), e.oneOf("", "", "both"),
		e.oneOf("", "", `,"track_virtual_servers":{"s0":{}}`, `,"service_ports":["80"]`)))
}

// next returns a change, and what the agent would report about it.
func (e edits) next() (spec.Change, recommended.Changes) {
	service, deletes := e.oneOf("s0", "s1", "s2", "s3"), e.IntN(3) == 0
	c, changes := spec.Change{Kind: spec.KindVirtualServer, Key: service}, recommended.Changes{Services: []string{service}}

	switch n := e.IntN(20); {
	case n < 8:
		c.Value = e.service()
	case n < 14:
		c.Kind, c.Key = spec.KindRealServer, service+"/"+e.oneOf("192.0.2.11:80", "192.0.2.21:80", "10.0.0.21:80")
		c.Value = st.Decode[spec.RealServer](e.oneOf("", "", `"forwarding_method":"nat"`, `"on_failure":"remove"`))
	case n < 19:
		c, changes = spec.Change{Kind: spec.KindVRRPInstance, Key: e.oneOf("i0", "i1", "i2"), Value: e.instance()}, recommended.Changes{Instances: true}
	default:
		settings := st.Decode[spec.IPVSSettings](`"sysctls":{"ip_forward":true}`)
		c, changes = spec.Change{Kind: spec.KindIPVSSettings, Key: spec.IPVSSettingsKey, Value: settings}, recommended.Changes{Other: true}
	}

	if deletes {
		c.Value = nil
	}
	return c, changes
}

// parts returns what a derivation adds to the stored state. Encoding makes an empty map equal to a missing one.
func parts(d recommended.Derivation) string {
	return fmt.Sprint(encoded(d.VirtualServers), encoded(d.VRRPInstances), encoded(d.Values.Services), encoded(d.Values.Instances), d.Survey)
}

func encoded[V any](objects map[string]V) string {
	text, err := spec.Encode(objects)
	return fmt.Sprint(string(text), err)
}

func TestUpdatesEqualAFullDerivation(t *testing.T) {
	t.Parallel()
	for seed := range uint64(40) {
		e := edits{rand.New(rand.NewPCG(seed, 0))}
		facts := recommended.Usual()
		facts.Addresses = []netip.Addr{netip.MustParseAddr("192.0.2.11")}

		var deriver recommended.Deriver
		var stored spec.Desired
		last, _ := deriver.Update(stored, facts, recommended.Changes{Other: true})

		for step := range 150 {
			change, changes := e.next()
			stored = st.With(stored, change)
			if e.IntN(30) == 0 {
				facts.ExpiresConnections = !facts.ExpiresConnections
			}

			published := parts(last)
			got, rederived := deriver.Update(stored, facts, changes)
			if want := recommended.DerivationOf(stored, facts); parts(got) != parts(want) {
				t.Fatalf("seed %d, step %d, after %+v:\n got %s\nwant %s", seed, step, change, parts(got), parts(want))
			}
			if parts(last) != published {
				t.Fatalf("seed %d, step %d: the update has modified the previous result", seed, step)
			}
			for name, values := range got.Values.Instances {
				if !reflect.DeepEqual(values, last.Values.Instances[name]) && !slices.Contains(rederived.Instances, name) {
					t.Fatalf("seed %d, step %d: the update does not name instance %s", seed, step, name)
				}
			}
			last = got
		}
	}
}

func TestAChangedServerRederivesOnlyItsService(t *testing.T) {
	t.Parallel()
	e := edits{rand.New(rand.NewPCG(1, 0))}
	stored := st.State(st.Web(on), spec.Change{Kind: spec.KindVirtualServer, Key: "other", Value: e.service()},
		spec.Change{Kind: spec.KindVRRPInstance, Key: "vi", Value: e.instance()})

	var deriver recommended.Deriver
	deriver.Update(stored, recommended.Usual(), recommended.Changes{Other: true})
	_, got := deriver.Update(st.With(stored, st.Weight(1, 5)), recommended.Usual(), recommended.Changes{Services: []string{"web"}})

	if want := (recommended.Rederived{Services: []string{"web"}}); !reflect.DeepEqual(got, want) {
		t.Errorf("rederived %+v, want %+v", got, want)
	}
}
