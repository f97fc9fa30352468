package daemon

import (
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
)

// restrictedMachine denies access to the sysctls with a prefix.
type restrictedMachine struct {
	ipvssettings.Machine
	prefix   string
	readable bool
}

func (m restrictedMachine) Sysctl(key string) (int, error) {
	if strings.HasPrefix(key, m.prefix) && !m.readable {
		return 0, &fs.PathError{Op: "open", Path: key, Err: syscall.EACCES}
	}
	return m.Machine.Sysctl(key)
}

func (m restrictedMachine) SetSysctl(key string, value int) error {
	if strings.HasPrefix(key, m.prefix) {
		return &fs.PathError{Op: "open", Path: key, Err: syscall.EACCES}
	}
	return m.Machine.SetSysctl(key, value)
}

func withoutSysctls(prefix string, readable bool) func(*host.Host) {
	return func(h *host.Host) { h.Settings.Machine = restrictedMachine{h.Settings.Machine, prefix, readable} }
}

func withoutIPVS(cause error) func(*host.Host) {
	return func(h *host.Host) {
		table, settings := ipvs.NewFake(), ipvs.NewFakeSettings()
		table.FailWith(cause)
		settings.FailWith(cause)
		h.Table, h.Settings.IPVS = table, settings
	}
}

// writeAllButServices creates, changes and deletes the objects that need no IPVS.
func (r *running) writeAllButServices(t *testing.T) {
	t.Helper()
	r.put(t, "/v1/check-scripts/gateway", script)
	r.put(t, "/v1/vrrp-instances/web", instance)
	r.put(t, "/v1/ipvs-settings", `{"sysctls":{"ip_nonlocal_bind":true}}`)
	r.put(t, "/v1/bgp-peers/router", `{"address":"192.0.2.1","remote_as":65000,"local_as":65001}`)
	r.eventually(t, `"state":"active"`)

	if status, reply := r.call(t, http.MethodPost, "/v1/vrrp-instances/web/rename?to=www", ""); status != http.StatusOK {
		t.Errorf("the rename returned %d: %s", status, reply)
	}
	for _, path := range []string{"bgp-peers/router", "ipvs-settings", "vrrp-instances/www", "check-scripts/gateway"} {
		if status, reply := r.call(t, http.MethodDelete, "/v1/"+path, ""); status != http.StatusNoContent {
			t.Errorf("DELETE %s returned %d: %s", path, status, reply)
		}
	}
}

func TestUnneededFacilityFailsNothing(t *testing.T) {
	t.Parallel()
	for name, restrict := range map[string]func(*host.Host){
		"IPVS missing":            withoutIPVS(ipvs.ErrUnavailable),
		"IPVS forbidden":          withoutIPVS(fmt.Errorf("read the IPVS version: %w", syscall.EPERM)),
		"netlink socket denied":   withoutIPVS(fmt.Errorf("open a netlink socket: %w", syscall.EACCES)),
		"IPVS sysctls unreadable": withoutSysctls("net.ipv4.vs.", false),
		"IPVS sysctls read-only":  withoutSysctls("net.ipv4.vs.", true),
		"IPv6 sysctls unreadable": withoutSysctls("net.ipv6.", false),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := run(t, withDataplane(t, store.InMemory(), restrict))
				r.writeAllButServices(t)
				time.Sleep(time.Minute)

				if status, reply := r.call(t, http.MethodGet, "/readyz", ""); status != http.StatusOK {
					t.Errorf("/readyz returned %d: %s", status, reply)
				}
				if warnings := r.reporter.Status(t.Context()).Warnings; len(warnings) > 0 {
					t.Errorf("warnings: %q", warnings)
				}
				if table, settings := r.sys.Balancer.Metrics().Failures, r.sys.Settings.Metrics().Failures; table+settings > 0 {
					t.Errorf("%d failures of the table and %d of the settings were counted", table, settings)
				}
			})
		})
	}
}

func TestForbiddenIPVSFailsOnlyTheWritesThatNeedIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		table := ipvs.NewFake()
		r := run(t, withTable(t, table))
		r.put(t, "/v1/virtual-servers/old", strings.Replace(service, "192.0.2.100", "192.0.2.101", 1))
		table.FailWith(syscall.EPERM)

		r.writeAllButServices(t)
		for _, write := range []struct{ method, path, body string }{
			{http.MethodPut, "/v1/virtual-servers/web", service},
			{http.MethodDelete, "/v1/virtual-servers/old", ""}, // its service stays in the table
		} {
			if status, reply := r.call(t, write.method, write.path, write.body); status < 400 || !strings.Contains(reply, "not permitted") {
				t.Errorf("%s %s returned %d: %s", write.method, write.path, status, reply)
			}
		}
	})
}

func TestUnreadableSysctlThatAServiceNeedsIsReported(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := run(t, withDataplane(t, store.InMemory(), withoutSysctls("net.ipv4.vs.sloppy_tcp", false)))
		r.put(t, "/v1/bgp-peers/router", `{"address":"192.0.2.1","remote_as":65000,"local_as":65001}`)
		r.put(t, "/v1/anycast-addresses/web", `{"addresses":["203.0.113.100"],"peers":["router"]}`)
		r.put(t, "/v1/virtual-servers/web", `{"address":"203.0.113.100","port":80,"scheduler":"mh","scheduler_flags":["mh-fallback"],"forwarding_method":"dr"}`)

		synctest.Wait()
		if state, _ := r.sys.Settings.Status(t.Context()); !strings.Contains(state.Reason, "need net.ipv4.vs.sloppy_tcp") {
			t.Errorf("the reason is %q", state.Reason)
		}
	})
}
