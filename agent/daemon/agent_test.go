package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi/apitest"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/simnet"
)

const (
	service  = `{"address":"192.0.2.100","port":80,"forwarding_method":"nat","health_check":{"tcp":{}}}`
	instance = `{"virtual_router_id":51,"interface":"eth0","advertisement_interval":"500ms","virtual_addresses":["192.0.2.100/24"],"track_scripts":{"gateway":{"weight":20}}}`
	script   = `{"command":["/etc/lvs-agent/scripts/ping-gateway"]}`
)

func memoryConfig(t testing.TB) config.Config {
	t.Helper()
	c, err := config.Dev(config.DefaultListen)
	if err != nil {
		t.Fatal(err)
	}
	c.Listen, c.Name = "127.0.0.1:0", "d1"
	return c
}

// withTable returns an agent on the memory data plane with the given table.
func withTable(t testing.TB, table *ipvs.Fake) *Agent {
	t.Helper()
	return withDataplane(t, store.InMemory(), func(p *host.Host) { p.Table = table })
}

// withDataplane returns an agent with that store, on the memory data plane with components that the test supplies. Its API
// is in memory too, so it can run under testing/synctest.
func withDataplane(t testing.TB, s *store.Store, change func(*host.Host)) *Agent {
	t.Helper()
	return assembled(t, memoryConfig(t), s, func(p *host.Host) {
		listenInMemory(t, p)
		change(p)
	})
}

// listenInMemory puts the API on a network that only p.Dial reaches.
func listenInMemory(t testing.TB, p *host.Host) {
	network, address := &simnet.Network{}, netip.MustParseAddrPort("127.0.0.1:8443")
	t.Cleanup(network.Close)
	p.Listen = func(string) (net.Listener, error) { return network.Listen(address) }
	p.Dial = network.Dialer(address.Addr())
}

// assembled is withDataplane with the test's own configuration and real sockets.
func assembled(t testing.TB, c config.Config, s *store.Store, change func(*host.Host)) *Agent {
	t.Helper()
	a := newAgent(c, "test", slog.New(slog.DiscardHandler), nil)
	a.sys.Store = s
	if err := a.open(func() (*host.Host, error) {
		h, err := host.Memory(c, a.sys.Store)
		change(h)
		return h, err
	}); err != nil {
		t.Fatal(err)
	}
	return a
}

// running is a running agent and a client of its API.
type running struct {
	// header is added to each call.
	header http.Header
	*Agent
	base string
	http *http.Client
}

// apiDocument is what responses are compared with. Tests share it, because it takes longer to compile than they run.
var apiDocument atomic.Pointer[apitest.Document]

func run(t testing.TB, a *Agent) *running {
	t.Helper()
	begin(t, a)
	network, address := a.Address().Network(), a.Address().String()
	r := &running{Agent: a, base: "http://localhost", http: &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			if a.sys.Host.Dial != nil {
				return a.sys.Host.Dial(ctx, network, address)
			}
			return (&net.Dialer{}).DialContext(ctx, network, address)
		},
	}}}
	if apiDocument.Load() == nil {
		apiDocument.Store(apitest.Read(t, a.routes()))
	}
	return r
}

// begin runs an agent until the test ends.
func begin(t testing.TB, a *Agent) {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- a.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("the agent ended with %v", err)
		}
	})
}

func (r *running) call(t testing.TB, method, path, body string) (int, string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, r.base+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(request.Header, r.header)
	reply, err := r.http.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = reply.Body.Close() }()
	data, err := io.ReadAll(reply.Body)
	if err != nil {
		t.Fatal(err)
	}
	if wrong := apiDocument.Load().Judge(request, reply.StatusCode, reply.Header, data); wrong != "" {
		t.Error(wrong)
	}
	return reply.StatusCode, string(data)
}

func (r *running) put(t testing.TB, path, body string) {
	t.Helper()
	if status, reply := r.call(t, http.MethodPut, path, body); status != http.StatusCreated {
		t.Fatalf("PUT %s answered %d: %s", path, status, reply)
	}
}

// eventually waits until the status contains the text.
func (r *running) eventually(t *testing.T, words ...string) {
	t.Helper()
	var status string
	for deadline := time.Now().Add(20 * time.Second); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		_, status = r.call(t, http.MethodGet, "/v1/status", "")
		found := 0
		for _, w := range words {
			if strings.Contains(status, w) {
				found++
			}
		}
		if found == len(words) {
			return
		}
	}
	t.Fatalf("waited in vain for %q in %s", words, status)
}

// runServing returns an agent that is active, with a service and a check script.
func runServing(t *testing.T) *running {
	t.Helper()
	r := run(t, withTable(t, ipvs.NewFake()))
	r.put(t, "/v1/check-scripts/gateway", script)
	r.put(t, "/v1/vrrp-instances/web", instance)
	r.put(t, "/v1/virtual-servers/web", service)
	r.put(t, "/v1/virtual-servers/web/real-servers/192.0.2.21:8080", `{"weight":7}`)
	r.eventually(t, `"state":"active","effective_priority":120`, `"192.0.2.21:8080":{"healthy":true,"weight":7`, `"passing":true`)
	return r
}

func TestMemoryDataPlane_WorksEndToEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := runServing(t)
		if status, reply := r.call(t, http.MethodDelete, "/v1/virtual-servers/web?cascade=true", ""); status != http.StatusNoContent {
			t.Errorf("DELETE answered %d: %s", status, reply)
		}
		_, metrics := r.call(t, http.MethodGet, "/metrics", "")
		if !strings.Contains(metrics, "lvs_ipvs_writes_total 3") {
			t.Errorf("want 3 writes (a service, a server, and the service gone) in\n%s", metrics)
		}
		if !strings.Contains(metrics, "lvs_vrrp_advert_lateness_seconds_count ") || strings.Contains(metrics, "lvs_vrrp_advert_lateness_seconds_count 0\n") {
			t.Errorf("want the lateness of adverts in\n%s", metrics)
		}
	})
}

// A director whose instance may not become active has its servers in the table anyway. Every response in these tests is
// validated against the API document (see run).
func TestDryRun_NewObjectResponseIsAsDocumented(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := run(t, withTable(t, ipvs.NewFake()))
		for path, body := range map[string]string{
			"/v1/vrrp-instances/web":                             instance,
			"/v1/virtual-servers/web":                            service,
			"/v1/virtual-servers/web/real-servers":               `{"servers":{"192.0.2.21:80":{}}}`,
			"/v1/virtual-servers/web/real-servers/192.0.2.21:80": `{}`,
			"/v1/check-scripts/gateway":                          script,
			"/v1/ipvs-settings":                                  `{"timeouts":{"tcp":"1h"}}`,
		} {
			if status, reply := r.call(t, http.MethodPut, path+"?dry_run=true", body); status != http.StatusOK {
				t.Errorf("%s answered %d: %s", path, status, reply)
			}
		}
	})
}

func TestOnlyWhenActive_ChecksPauseWhileTheAddressIsElsewhere(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := run(t, withTable(t, ipvs.NewFake()))
		r.put(t, "/v1/vrrp-instances/web?hold=1h", strings.Replace(instance, `,"track_scripts":{"gateway":{"weight":20}}`, "", 1))
		r.put(t, "/v1/virtual-servers/web", strings.Replace(service, `"health_check":{`, `"health_check":{"only_when_active":true,"flap_damping":true,`, 1))
		r.put(t, "/v1/virtual-servers/web/real-servers/192.0.2.21:8080", `{"weight":7}`)
		r.eventually(t, `"192.0.2.21:8080":{"healthy":true,"weight":7,"reason":"not checked while its service's address is not active here`)
		if status, reply := r.call(t, http.MethodDelete, "/v1/vrrp-instances/web", ""); status != http.StatusNoContent {
			t.Fatalf("DELETE answered %d: %s", status, reply)
		}
		r.eventually(t, `"192.0.2.21:8080":{"healthy":true,"weight":7,"check_phase":"running","check":{"passed":true`)
	})
}

// The sync master follows the instance, other settings apply immediately, and all but conntrack are reverted.
func TestIPVSSettings_AreAppliedFollowVRRPAndAreReverted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := run(t, withTable(t, ipvs.NewFake()))
		r.put(t, "/v1/check-scripts/gateway", script)
		r.put(t, "/v1/vrrp-instances/web", instance)
		r.put(t, "/v1/ipvs-settings", `{"connection_sync":{"interface":"eth0","follow":"web"},"timeouts":{"tcp":"1h"},"sysctls":{"conntrack":true}}`)
		r.eventually(t, `"state":"active"`, `"ipvs_settings":{"master":{"interface":"eth0"`, `"tcp":"1h0m0s"`, `"net.ipv4.vs.conntrack":1`)
		_, metrics := r.call(t, http.MethodGet, "/metrics", "")
		if !strings.Contains(metrics, `lvs_ipvs_sync_daemon_running{state="master"} 1`) || !strings.Contains(metrics, `lvs_ipvs_sync_daemon_running{state="backup"} 0`) {
			t.Errorf("want a master and no backup in\n%s", metrics)
		}
		if status, reply := r.call(t, http.MethodDelete, "/v1/ipvs-settings", ""); status != http.StatusNoContent {
			t.Errorf("DELETE answered %d: %s", status, reply)
		}
		r.eventually(t, `"ipvs_settings":{"timeouts":{"tcp":"15m0s"`, `"net.ipv4.vs.conntrack":1`)
	})
}

// conntrack may be what has stopped traffic, so reversing its write must not leave it on like a removal.
func TestIPVSSettings_AnUndoTurnsConntrackOff(t *testing.T) {
	t.Parallel()
	for name, reverse := range map[string][2]string{
		"of an update": {http.MethodPost, "/v1/undo?kind=ipvs_settings&key=default"},
		"of a create":  {http.MethodDelete, "/v1/ipvs-settings"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := run(t, withTable(t, ipvs.NewFake()))
				r.header = http.Header{"Verify-Change": {"true"}, "Terraform-Run": {"run"}, "Terraform-Owner": {"owner"}}
				r.put(t, "/v1/ipvs-settings", `{"sysctls":{"conntrack":true}}`)
				r.eventually(t, `"net.ipv4.vs.conntrack":1`)

				r.header.Set("Terraform-Undo", "true")
				if status, reply := r.call(t, reverse[0], reverse[1], ""); status != http.StatusNoContent {
					t.Fatalf("the response is %d: %s", status, reply)
				}
				r.eventually(t, `"net.ipv4.vs.conntrack":0`)
			})
		})
	}
}

func TestInlineScript_IsRejectedUnlessTheConfigurationAllowsIt(t *testing.T) {
	t.Parallel()
	for _, allowed := range []bool{false, true} {
		t.Run(fmt.Sprint(allowed), func(t *testing.T) {
			t.Parallel()
			c := memoryConfig(t)
			c.Scripts.AllowInline = allowed
			a, err := New(c, "test", slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			r := run(t, a)
			for _, query := range []string{"?dry_run=true", ""} {
				status, reply := r.call(t, http.MethodPut, "/v1/check-scripts/gateway"+query, `{"content":"#!/bin/sh\nexit 0\n"}`)
				if allowed != (status < 300) || !allowed && !strings.Contains(reply, `{"pointer":"/content","detail":"this agent does not allow inline scripts: set scripts { allow_inline = true }`) {
					t.Errorf("%s answered %d: %s", query, status, reply)
				}
			}
			status, reply := r.call(t, http.MethodGet, "/v1/check-scripts/gateway", "")
			if allowed != strings.Contains(reply, `"content":"#!/bin/sh\nexit 0\n"`) {
				t.Errorf("GET answered %d: %s", status, reply)
			}
		})
	}
}

func TestFailover_WithoutAnotherRouterIsAConflict(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := run(t, withTable(t, ipvs.NewFake()))
		const path = "/v1/vrrp-instances/web/failover"
		if status, reply := r.call(t, http.MethodPost, path, ""); status != http.StatusNotFound {
			t.Errorf("of no instance: %d %s", status, reply)
		}
		r.put(t, "/v1/check-scripts/gateway", script)
		r.put(t, "/v1/vrrp-instances/web", instance)
		r.eventually(t, `"state":"active"`)
		status, reply := r.call(t, http.MethodPost, path, "")
		if status != http.StatusConflict || !strings.Contains(reply, `no director took over VRRP instance \"web\"`) {
			t.Errorf("answered %d %s, want 409 and that nobody took over", status, reply)
		}
		r.eventually(t, `"state":"active"`)
		if status, reply := r.call(t, http.MethodDelete, path, ""); status != http.StatusNoContent {
			t.Errorf("DELETE answered %d %s", status, reply)
		}
	})
}

func TestWithoutIPVS_VRRPRunsAndVirtualServersAreRejected(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		table := ipvs.NewFake()
		table.FailWith(ipvs.ErrUnavailable)
		r := run(t, withTable(t, table))
		r.put(t, "/v1/check-scripts/gateway", script)
		r.put(t, "/v1/vrrp-instances/web", instance)
		r.eventually(t, `"state":"active"`, `"ipvs":{"available":false`)
		status, reply := r.call(t, http.MethodPut, "/v1/virtual-servers/web", service)
		if status != http.StatusUnprocessableEntity || !strings.Contains(reply, "modprobe ip_vs") {
			t.Errorf("answered %d %s, want 422 and the module to load", status, reply)
		}
	})
}

func TestApply_OneRejectedServiceDoesNotFailTheOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		table := ipvs.NewFake()
		table.Refuse(func(op ipvs.Op) error {
			if op.Options.Scheduler == "twos" {
				return syscall.ENOENT
			}
			return nil
		})
		r := run(t, withTable(t, table))
		rejected := strings.Replace(service, `"port":80`, `"port":81,"scheduler":"twos"`, 1)
		if status, reply := r.call(t, http.MethodPut, "/v1/virtual-servers/bad", rejected); status != http.StatusInternalServerError || !strings.Contains(reply, "modprobe ip_vs_twos") {
			t.Errorf("answered %d %s, want 500 and the module to load", status, reply)
		}
		r.put(t, "/v1/virtual-servers/web", service)
		r.put(t, "/v1/virtual-servers/web/real-servers/192.0.2.21:8080", `{}`)
	})
}

func TestUnixSocket_NeedsNoTokenAndIsClosedToOtherUsers(t *testing.T) {
	t.Parallel()
	c := memoryConfig(t)
	path := filepath.Join(t.TempDir(), "agent.sock")
	tokens := filepath.Join(t.TempDir(), "tokens")
	if err := os.WriteFile(tokens, []byte("a-secret-for-tests\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c.Listen, c.Auth = "unix://"+path, &config.Auth{TokenFile: tokens}
	a, err := New(c, "test", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	r := run(t, a)
	if status, reply := r.call(t, http.MethodGet, "/v1/status", ""); status != http.StatusOK {
		t.Errorf("answered %d: %s", status, reply)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if mode := info.Mode().Perm(); mode != 0o600 {
		t.Errorf("the socket is mode %04o, want 0600", mode)
	}
	if _, err := New(c, "test", slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), "already listening there") {
		t.Errorf("a second agent on the socket: %v", err)
	}
}

func TestMetricsListener_ServesOnlyMetrics(t *testing.T) {
	t.Parallel()
	c := memoryConfig(t)
	c.MetricsListen = "127.0.0.1:0"
	a, err := New(c, "test", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	run(t, a)
	reply, err := http.Get(fmt.Sprintf("http://%s/metrics", a.sys.Listeners.Sockets.List()[1].Addr()))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = reply.Body.Close() }()
	data, err := io.ReadAll(reply.Body)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(data), `lvs_agent_info{dataplane="memory",name="d1",version="test"} 1`) {
		t.Errorf("answered %s", data)
	}
}

func TestNew_FailsWithAReason(t *testing.T) {
	t.Parallel()
	c := memoryConfig(t)
	c.Auth = &config.Auth{TokenFile: filepath.Join(t.TempDir(), "none")}
	if _, err := New(c, "test", slog.New(slog.DiscardHandler)); err == nil {
		t.Error("an agent without its tokens was made")
	}
	c = memoryConfig(t)
	c.Dataplane, c.StateDir = config.DataplaneKernel, filepath.Join(t.TempDir(), "none")
	if _, err := New(c, "test", slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), "state_dir") {
		t.Errorf("an agent without its state directory: %v", err)
	}
}
