package provider

import (
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// readWarnings imports and reads an object, and returns the warnings.
func readWarnings(t *testing.T, directors map[string]*testDirector, resource, id string) (all []string) {
	t.Helper()
	r := newRPC(t, directors)
	imported, err := r.server.ImportResourceState(t.Context(),
		&tfprotov6.ImportResourceStateRequest{TypeName: resource, ID: id})
	if err != nil {
		t.Fatal(err)
	}
	r.noErrors(imported.Diagnostics)
	read, err := r.server.ReadResource(t.Context(),
		&tfprotov6.ReadResourceRequest{TypeName: resource, CurrentState: imported.ImportedResources[0].State})
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range read.Diagnostics {
		if d.Severity != tfprotov6.DiagnosticSeverityWarning {
			t.Errorf("it is more than a warning: %s", d.Detail)
		}
		all = append(all, d.Detail)
	}
	return all
}

func TestReadWarnsOfWhatNoPlanRepairs(t *testing.T) {
	t.Parallel()
	all := objectCases()
	service, instance := all["virtual server"].changed, all["vrrp instance"].changed.(spec.VRRPInstance)
	elsewhere, synced := instance, instance
	elsewhere.VirtualRouterID, elsewhere.VirtualAddresses = 7, prefixesOf("192.0.2.200/24")
	synced.SyncGroup = "both"
	web := func(d *testDirector) {
		d.change(spec.KindVirtualServer, "web", service)
		d.change(spec.KindRealServer, "web/192.0.2.21:80", realServerOf(1))
	}
	rest := func(d *testDirector) {
		d.change(spec.KindDrain, "web/192.0.2.21:80", spec.Drain{Since: time.Now()})
	}
	for name, test := range map[string]struct {
		resource, id string
		prepare      func(*testDirector)
		want         string
	}{
		"server in maintenance": {"lvs_real_server", "web/192.0.2.21:80", func(d *testDirector) {
			web(d)
			rest(d)
		}, "On d1 and d2: 192.0.2.21:80 is in maintenance and gets no new connections: to return it to service, run:\n\n" +
			"    lvs-agent drain --undo --cluster web 192.0.2.21:80"},
		"server in maintenance to which clients come back": {"lvs_real_server", "web/192.0.2.21:80", func(d *testDirector) {
			persistent := service.(spec.VirtualServer)
			persistent.Persistence = new(spec.DefaultPersistence())
			d.change(spec.KindVirtualServer, "web", persistent)
			d.change(spec.KindRealServer, "web/192.0.2.21:80", realServerOf(1))
			rest(d)
		}, "gets no new connections, except from returning persistent clients, unless the sysctl " +
			"expire_quiescent_template is set: to return it to service, run:\n\n    lvs-agent drain --undo"},
		"server at work": {"lvs_real_server", "web/192.0.2.21:80", web, ""},
		"group with one in maintenance": {"lvs_real_server_group", "web", func(d *testDirector) {
			web(d)
			d.change(spec.KindRealServerGroup, "web", groupOfOne(1))
			rest(d)
		}, "192.0.2.21:80 is in maintenance"},
		"service that nobody has the address of": {"lvs_virtual_server", "web", func(d *testDirector) {
			web(d)
			d.change(spec.KindVRRPInstance, "other", elsewhere)
		}, "On d1 and d2: no VRRP instance has the address 192.0.2.100: the service is unreachable unless the " +
			"address is routed to the director in another way."},
		"service with its instance": {"lvs_virtual_server", "web", func(d *testDirector) {
			web(d)
			d.change(spec.KindVRRPInstance, "web", instance)
		}, ""},
		"service without VRRP": {"lvs_virtual_server", "web", web, ""},
		"lonely sync group": {"lvs_vrrp_instance", "web", func(d *testDirector) {
			d.change(spec.KindVRRPInstance, "web", synced)
			d.change(spec.KindVRRPInstance, "other", elsewhere)
		}, `On d1 and d2: it is the only instance in sync_group "both"`},
		"another router at odds": {"lvs_vrrp_instance", "web", func(d *testDirector) {
			d.change(spec.KindVRRPInstance, "web", instance)
			d.setWarning("web", "virtual_router_id (192.0.2.9): give one of them another id")
		}, "On d1 and d2: virtual_router_id (192.0.2.9): give one of them another id."},
		"sync group of two": {"lvs_vrrp_instance", "web", func(d *testDirector) {
			d.change(spec.KindVRRPInstance, "web", synced)
			other := elsewhere
			other.SyncGroup = synced.SyncGroup
			d.change(spec.KindVRRPInstance, "other", other)
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			for _, d := range directors {
				test.prepare(d)
			}
			output := strings.Join(readWarnings(t, directors, test.resource, test.id), "; ")
			if test.want == "" && output != "" || !strings.Contains(output, test.want) {
				t.Errorf("warned of %q, want %q", output, test.want)
			}
		})
	}
}

// A warning of a director's dry run shows at its attribute, and one of the director itself once.
func TestPlanShowsWarningsOfADirector(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	directors["d2"].setPlanWarning(spec.Warning{Code: spec.WarningIntervalTooShort, Pointer: "/advertisement_interval", Message: "this director has " +
		"woken up to 36ms late"})
	directors["d1"].report(func(s *spec.Status) {
		s.WarningFields = spec.Warnings{{Code: "forwarding_off", Message: "net.ipv4.ip_forward: it is 0"}}.Fields()
	})
	w := terraformWorkspace(t, "../examples/resources/lvs_vrrp_instance", providerBlock(directors))
	output := strings.Join(strings.Fields(strings.ReplaceAll(w.must(t, "plan"), "│", " ")), " ")
	for _, want := range []string{"VRRP Instance May Be Misconfigured", "On d2: this director has woken up " +
		"to 36ms late", "advertisement_interval", "Director Reports a Warning", "director d1: net.ipv4.ip_forward: it is 0"} {
		if !strings.Contains(output, want) {
			t.Errorf("the plan does not say %q:\n%s", want, output)
		}
	}
}
