package provider

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/knownvalue"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"
	"github.com/hashicorp/terraform-plugin-testing/statecheck"
	"github.com/hashicorp/terraform-plugin-testing/tfjsonpath"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// objectCase is a resource of one kind, and changes of it by Terraform and by another client.
type objectCase struct {
	kind      spec.Kind
	key       string
	address   string
	config    string
	update    [2]string // text in config, and its replacement
	updated   any
	changed   any    // the value after another client's change
	drift     string // the drift if it is on one director
	attribute string // the attribute that shows it if it is on all
	importID  string
	needs     []spec.Change
}

// isUndone reports whether the update is undone if it fails on d2. A new VRID on only one director would cause a split brain.
func (o objectCase) isUndone() bool { return o.kind == spec.KindVRRPInstance }

// afterUpdateFailedOnD2 checks the plan that follows such an update.
func (o objectCase) afterUpdateFailedOnD2() resource.ConfigPlanChecks {
	d2 := placement.Drifted
	if o.isUndone() {
		d2 = placement.InSync
	}
	return planChecks(
		plancheck.ExpectResourceAction(o.address, plancheck.ResourceActionUpdate),
		valueBeforePlan{o.address, []string{"director_status", "d1", "state"}, placement.InSync},
		valueBeforePlan{o.address, []string{"director_status", "d2", "state"}, d2},
	)
}

func objectCases() map[string]objectCase {
	service := spec.DefaultVirtualServer()
	service.Address, service.Port, service.ForwardingMethod = addressOf("192.0.2.100"), 80, spec.DirectRouting
	service.Recommended = true
	serviceUpdated, serviceChanged := service, service
	serviceUpdated.Scheduler, serviceChanged.Scheduler = "sh", "rr"

	script := spec.DefaultCheckScript()
	script.Command, script.Timeout = []string{"/scripts/ping"}, script.Interval
	scriptUpdated, scriptChanged := script, script
	scriptUpdated.Rise, scriptChanged.Rise = 3, 2

	instance := spec.DefaultVRRPInstance()
	instance.VirtualRouterID, instance.Interface, instance.VirtualAddresses = 51, "eth0", prefixesOf("192.0.2.100/24")
	instance.Recommended, instance.ChecksumCompatibility, instance.AcceptMode = true, "", nil // a recommended object stores no omitted default
	instanceUpdated, instanceChanged := instance, instance
	instanceUpdated.VirtualRouterID, instanceChanged.VirtualRouterID = 52, 99

	settings := spec.IPVSSettings{Sysctls: &spec.IPVSSysctls{ConnReuseMode: new(1), Conntrack: new(true)}}
	settingsWith := func(mode int) spec.IPVSSettings {
		return spec.IPVSSettings{Sysctls: &spec.IPVSSysctls{ConnReuseMode: new(mode),
			Conntrack: settings.Sysctls.Conntrack}}
	}

	peer := spec.DefaultBGPPeer()
	peer.Address, peer.RemoteAS, peer.LocalAS = addressOf("192.0.2.1"), 65000, 65001
	peerUpdated, peerChanged := peer, peer
	peerUpdated.RemoteAS, peerChanged.RemoteAS = 65002, 65009

	anycast := spec.DefaultAnycastAddress()
	anycast.Addresses, anycast.Peers = []netip.Addr{addressOf("203.0.113.100")}, []string{"router"}
	anycastUpdated, anycastChanged := anycast, anycast
	anycastUpdated.OnFailure, anycastChanged.OnFailure = spec.Prepend, spec.Withdraw

	return map[string]objectCase{
		"BGP peer": {
			kind: spec.KindBGPPeer, key: "router", address: "lvs_bgp_peer.test", importID: "router",
			config: `resource "lvs_bgp_peer" "test" {
  name = "router"
  address = "192.0.2.1"
  remote_as = 65000
  local_as = 65001
}`,
			update: [2]string{"65000", "65002"}, updated: peerUpdated,
			changed: peerChanged, drift: "remote_as=65009, want 65000", attribute: "remote_as",
		},
		"anycast address": {
			kind: spec.KindAnycastAddress, key: "web", address: "lvs_anycast_address.test", importID: "web",
			config: `resource "lvs_anycast_address" "test" {
  name = "web"
  addresses = ["203.0.113.100"]
  peers = ["router"]
}`,
			update: [2]string{"peers =", "on_failure = \"prepend\"\n  peers ="}, updated: anycastUpdated,
			changed: anycastChanged, drift: "on_failure=withdraw, want none", attribute: "on_failure",
			needs: []spec.Change{{Kind: spec.KindBGPPeer, Key: "router", Value: peer}},
		},
		"IPVS settings": {
			kind: spec.KindIPVSSettings, key: spec.IPVSSettingsKey, address: "lvs_ipvs_settings.test",
			importID: "default",
			config: `resource "lvs_ipvs_settings" "test" {
  sysctls = {
    conn_reuse_mode = 1
    conntrack = true
  }
}`,
			update: [2]string{"mode = 1", "mode = 0"}, updated: settingsWith(0),
			changed: settingsWith(2), drift: "sysctls.conn_reuse_mode=2, want 1", attribute: "sysctls/conn_reuse_mode",
		},
		"virtual server": {
			kind: spec.KindVirtualServer, key: "web", address: "lvs_virtual_server.test", importID: "web",
			config: `resource "lvs_virtual_server" "test" {
  name = "web"
  address = "192.0.2.100"
  port = 80
  forwarding_method = "dr"
  scheduler = "wlc"
}`,
			update: [2]string{`"wlc"`, `"sh"`}, updated: serviceUpdated,
			changed: serviceChanged, drift: "scheduler=rr, want wlc", attribute: "scheduler",
		},
		"real server": {
			kind: spec.KindRealServer, key: "web/192.0.2.21:80", address: "lvs_real_server.test",
			importID: "web/192.0.2.21:80",
			config: `resource "lvs_real_server" "test" {
  virtual_server = "web"
  address = "192.0.2.21"
  port = 80
  weight = 1
}`,
			update: [2]string{"weight = 1", "weight = 5"}, updated: spec.RealServer{Weight: 5},
			changed: spec.RealServer{Weight: 9}, drift: "weight=9, want 1", attribute: "weight",
			needs: []spec.Change{{Kind: spec.KindVirtualServer, Key: "web", Value: service}},
		},
		"real server group": {
			kind: spec.KindRealServerGroup, key: "web", address: "lvs_real_server_group.test", importID: "web",
			config: `resource "lvs_real_server_group" "test" {
  virtual_server = "web"
  servers = { "192.0.2.21:80" = { weight = 2 } }
}`,
			update: [2]string{"weight = 2", "weight = 5"}, updated: groupOfOne(5),
			changed: groupOfOne(9), drift: "servers.192.0.2.21:80.weight=9, want 2",
			attribute: "servers/192.0.2.21:80/weight",
			needs:     []spec.Change{{Kind: spec.KindVirtualServer, Key: "web", Value: service}},
		},
		"check script": {
			kind: spec.KindCheckScript, key: "gateway", address: "lvs_check_script.test", importID: "gateway",
			config: `resource "lvs_check_script" "test" {
  name = "gateway"
  command = ["/scripts/ping"]
  rise = 1
}`,
			update: [2]string{"rise = 1", "rise = 3"}, updated: scriptUpdated,
			changed: scriptChanged, drift: "rise=2, want 1", attribute: "rise",
		},
		"vrrp instance": {
			kind: spec.KindVRRPInstance, key: "web", address: "lvs_vrrp_instance.test", importID: "web",
			config: `resource "lvs_vrrp_instance" "test" {
  name = "web"
  virtual_router_id = 51
  interface = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members = { d1 = {}, d2 = { priority = 100 } }
}`,
			update: [2]string{"51", "52"}, updated: instanceUpdated,
			changed: instanceChanged, drift: "virtual_router_id=99, want 51", attribute: "virtual_router_id",
		},
	}
}

// desired returns the object's spec on a director, or nil.
func (o objectCase) desired(d *testDirector) any {
	desired := d.store.Desired()
	var v any
	var ok bool
	switch o.kind {
	case spec.KindVRRPInstance:
		v, ok = lookup(desired.VRRPInstances, o.key)
	case spec.KindVirtualServer:
		v, ok = lookup(desired.VirtualServers, o.key)
	case spec.KindCheckScript:
		v, ok = lookup(desired.CheckScripts, o.key)
	case spec.KindBGPPeer:
		v, ok = lookup(desired.BGPPeers, o.key)
	case spec.KindAnycastAddress:
		v, ok = lookup(desired.AnycastAddresses, o.key)
	case spec.KindIPVSSettings:
		if desired.IPVSSettings == nil {
			return nil
		}
		return *desired.IPVSSettings
	case spec.KindRealServerGroup:
		group, owned := desired.Group(o.key)
		v, ok = group, owned
	case spec.KindRealServer:
		key, err := spec.ParseServerKey(o.key)
		v, ok = lookup(desired.RealServers[key.VirtualServer], key.Address)
		ok = ok && err == nil
	}
	if !ok {
		return nil
	}
	return v
}

func lookup[K comparable, V any](m map[K]V, key K) (any, bool) {
	v, ok := m[key]
	return v, ok
}

// eachKind runs a test for each kind of resource, on two directors of its own. The kinds share their lifecycle code,
// so a short run has one kind, which differs from test to test.
func eachKind(t *testing.T, test func(t *testing.T, o objectCase, d1, d2 *testDirector, block string)) {
	cases := objectCases()
	order := func(name string) uint32 { return crc32.ChecksumIEEE([]byte(t.Name() + name)) }
	names := slices.SortedFunc(maps.Keys(cases), func(a, b string) int { return cmp.Compare(order(a), order(b)) })
	for i, name := range names {
		o := cases[name]
		t.Run(name, func(t *testing.T) {
			if i > 0 {
				testmark.Long(t)
			}
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			for _, d := range directors {
				for _, c := range o.needs {
					d.change(c.Kind, c.Key, c.Value)
				}
			}
			test(t, o, directors["d1"], directors["d2"], providerBlock(directors))
		})
	}
}

func runSteps(t *testing.T, steps ...resource.TestStep) {
	t.Helper()
	runCase(t, withDefaults, steps)
}

// wantRejection fails the test unless the plan fails with this error.
func wantRejection(t *testing.T, config, want string) {
	t.Helper()
	wantRejectionIn(t, quickWorkspace, config, want)
}

func wantRejectionIn(t *testing.T, open workspaceFunc, config, want string) {
	t.Helper()
	w := open(t, "", "")
	w.write(t, "main.tf", `terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}
`+config)
	output, status := w.terraform(t, "plan")
	if _, text, failed := strings.Cut(output, "Error: "); status != 1 || !failed || !errorWith(want).MatchString(text) {
		t.Errorf("the plan ended with %d, and should say %q:\n%s", status, want, output)
	}
}

// errorWith matches an error with this text. Terraform breaks its lines anywhere.
func errorWith(text string) *regexp.Regexp {
	return regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(text), " ", `[\s│]+`))
}

func expectStatus(o objectCase, director, state string) statecheck.StateCheck {
	return statecheck.ExpectKnownValue(o.address,
		tfjsonpath.New("director_status").AtMapKey(director).AtMapKey("state"), knownvalue.StringExact(state))
}

func planChecks(checks ...plancheck.PlanCheck) resource.ConfigPlanChecks {
	return resource.ConfigPlanChecks{PreApply: checks}
}

func noChanges() resource.ConfigPlanChecks { return planChecks(plancheck.ExpectEmptyPlan()) }

func groupOfOne(weight int) spec.RealServerGroup {
	return spec.RealServerGroup{Servers: map[string]spec.RealServer{"192.0.2.21:80": {Weight: weight}}}
}

// valueAt returns the value at a path such as sysctls/conntrack.
func valueAt(tree any, at string) any {
	for name := range strings.SplitSeq(at, "/") {
		object, _ := tree.(map[string]any)
		tree = object[name]
	}
	return tree
}

// expectNotInState checks that no value of a state has any of these texts in it.
type expectNotInState []string

func (secrets expectNotInState) CheckState(_ context.Context, req statecheck.CheckStateRequest,
	resp *statecheck.CheckStateResponse,
) {
	text, err := json.Marshal(req.State)
	for _, secret := range secrets {
		if err == nil && strings.Contains(string(text), secret) {
			err = fmt.Errorf("the state has %q in it: %s", secret, text)
		}
	}
	resp.Error = err
}
