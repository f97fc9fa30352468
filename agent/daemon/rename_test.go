package daemon

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A rename affects neither clients nor dependent objects.
func TestRename_KeepsKernelAndVRRPState(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		table := &slowTable{Fake: ipvs.NewFake(), begun: make(chan struct{}), proceed: make(chan struct{})}
		s := store.InMemory()
		r := run(t, withDataplane(t, s, func(p *host.Host) { p.Table = table }))
		r.put(t, "/v1/virtual-servers/web", service)
		r.put(t, "/v1/virtual-servers/web/real-servers/192.0.2.21:80", `{"weight":7}`)
		r.put(t, "/v1/check-scripts/gateway", script)
		r.put(t, "/v1/vrrp-instances/web", strings.Replace(instance, "{", `{"track_virtual_servers":{"web":{}},`, 1))
		r.eventually(t, `"state":"active"`, `"192.0.2.21:80":{"healthy":true,"weight":7`)
		if status, reply := r.call(t, http.MethodPut, "/v1/virtual-servers/web", strings.Replace(service, "{", `{"follow":"web",`, 1)); status != http.StatusOK {
			t.Fatal(status, reply)
		}
		awaitEvent(t, r, func(e spec.Event) bool {
			return e.Kind == spec.KindVRRPInstance && e.State != nil && e.State.To == string(spec.InstanceActive)
		})
		before, writes, since := table.String(), table.written.Load(), r.sys.Events.Status().Revision
		for _, path := range []string{"/v1/virtual-servers/web/rename?to=www", "/v1/vrrp-instances/web/rename?to=outside"} {
			if status, reply := r.call(t, http.MethodPost, path, ""); status != http.StatusOK || !strings.Contains(reply, `"state":"`) {
				t.Fatal(path, status, reply)
			}
		}
		if err := r.sys.Balancer.Resync(t.Context()); err != nil {
			t.Fatal(err)
		}
		if after := table.String(); after != before || table.written.Load() != writes {
			t.Errorf("%d writes made of the table\n%s\nthis:\n%s", table.written.Load()-writes, before, after)
		}
		if is := r.sys.Engine.Status()["outside"]; is.State != spec.InstanceActive || is.BecameActive != 1 {
			t.Errorf("the instance left its role: %+v", is)
		}
		if active, known, followed := r.sys.Balancer.Role("outside"); !active || !known || !followed {
			t.Errorf("the virtual server does not know the role: %t, %t, %t", active, known, followed)
		}
		if up, known := r.sys.Balancer.Service("www"); !up || !known {
			t.Errorf("the virtual server is up: %t, known: %t", up, known)
		}
		events, _, _ := r.sys.Events.Read(since)
		if i := slices.IndexFunc(events, func(e spec.Event) bool { return e.Type != spec.EventSpecChanged }); i >= 0 {
			t.Errorf("an event says that something happened: %+v %+v", events[i], events[i].State)
		}
		_, metrics := r.call(t, http.MethodGet, "/metrics", "")
		if !strings.Contains(metrics, `"www"`) || !strings.Contains(metrics, `"outside"`) || strings.Contains(metrics, `"web"`) {
			t.Errorf("the metrics have the former names:\n%s", metrics)
		}
		r.put(t, "/v1/virtual-servers/web", strings.Replace(service, "80", "81", 1)) // the names are free
		r.put(t, "/v1/vrrp-instances/web", strings.NewReplacer("51", "52", "192.0.2.100", "192.0.2.101").Replace(instance))
		r.eventually(t, `"outside":{"state":"active"`, `"web":{"state":"active"`)
	})
}

// awaitEvent waits for an event. Those of VRRP instances are published a moment after the status has the change.
func awaitEvent(t *testing.T, r *running, is func(spec.Event) bool) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		if events, _, _ := r.sys.Events.Read(0); slices.ContainsFunc(events, is) {
			return
		}
	}
	t.Fatal("the event does not come")
}
