package conflicts

import (
	"context"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

type planStep func(*Plan) spec.FieldErrors

func add[Spec any](rules Rules[Spec], kind spec.Kind, key string, v Spec) planStep {
	return func(p *Plan) spec.FieldErrors {
		return rules.Add(context.Background(), p, Object[Spec]{
			ID: cluster.ObjectID{Kind: kind, Key: key}, TypeName: "lvs_" + string(kind), Directors: []string{"d1"},
			Spec:    func(string) Spec { return v },
			Pointer: func(_, pointer string) string { return pointer },
		})
	}
}

func addService(name string, port int, follow string) planStep {
	v := spec.DefaultVirtualServer()
	v.Address, v.Port, v.Follow = netip.MustParseAddr("192.0.2.100"), port, follow
	return add(VirtualServer, spec.KindVirtualServer, name, v)
}

func addInstance(name string, vrid int, vip string) planStep {
	v := spec.DefaultVRRPInstance()
	v.VirtualRouterID, v.Interface, v.VirtualAddresses = vrid, "eth0", []netip.Prefix{netip.MustParsePrefix(vip)}
	return add(VRRPInstance, spec.KindVRRPInstance, name, v)
}

// Terraform plans unrelated resources in any order.
func TestConflictIsFoundInEitherOrder(t *testing.T) {
	t.Parallel()
	anycast := spec.DefaultAnycastAddress()
	anycast.Addresses = []netip.Addr{netip.MustParseAddr("192.0.2.100")}
	instance := addInstance("web", 51, "192.0.2.100/24")
	renameInstance := func(p *Plan) spec.FieldErrors {
		p.state.SetName("", cluster.ObjectID{Kind: spec.KindVRRPInstance, Key: "old"}, plan.Name{Key: "web"})
		return instance(p)
	}
	deleteInstance := func(p *Plan) spec.FieldErrors { return VRRPInstance.Remove(t.Context(), p, "old", []string{"d1"}) }

	for name, test := range map[string]struct {
		a, b planStep
		want string
	}{
		"different ports":            {addService("a", 80, ""), addService("b", 81, ""), ""},
		"same endpoint":              {addService("a", 80, ""), addService("b", 80, ""), "is also served by virtual server"},
		"names differ in case":       {addService("a", 80, ""), addService("A", 81, ""), "differs only in case"},
		"same VRID":                  {instance, addInstance("db", 51, "192.0.2.101/24"), "51 is used"},
		"VIP is also anycast":        {instance, add(AnycastAddress, spec.KindAnycastAddress, "any", anycast), "192.0.2.100"},
		"follows the new name":       {renameInstance, addService("a", 80, "web"), ""},
		"follows the old name":       {renameInstance, addService("a", 80, "old"), "lvs_vrrp_instance.….name"},
		"follows a deleted instance": {deleteInstance, addService("a", 80, "old"), "this plan deletes VRRP instance"},
		"server and group": {
			add(RealServer, spec.KindRealServer, "a/192.0.2.21:80", spec.DefaultRealServer()),
			add(RealServerGroup, spec.KindRealServerGroup, "a", spec.RealServerGroup{}), "has both lvs_real_server and lvs_real_server_group",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for i, order := range [][2]planStep{{test.a, test.b}, {test.b, test.a}} {
				state := &plan.State{}
				p := NewPlan(&cluster.Cluster{}, state, ownership.NewTransfers(&cluster.Cluster{}, state))
				if errs := order[0](p); len(errs) > 0 {
					t.Fatalf("order %d: the first object is rejected: %v", i, errs)
				}
				if errs := order[1](p); (len(errs) == 0) != (test.want == "") || !strings.Contains(errs.Error(), test.want) {
					t.Errorf("order %d: got %q, want %q", i, errs.Error(), test.want)
				}
			}
		})
	}
}
