package check

import (
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The descriptor limit is that of the whole process, so this test is not parallel.
func TestLocalError_EveryKindReportsMissingDescriptors(t *testing.T) {
	network, script := scriptNetwork(t, "exit 0")
	server := key(closedPort(t))
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	setLimit := func(descriptors uint64) {
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: descriptors, Max: limit.Max}); err != nil {
			t.Fatal(err)
		}
	}
	for name, check := range map[string]ServerCheck{
		"tcp":     {TCP: &spec.TCPCheck{}},
		"http":    {HTTP: httpCheck(func(*spec.HTTPCheck) {})},
		"dns":     {DNS: &spec.DNSCheck{Protocol: spec.UDP, Name: "example.com", Type: "A"}},
		"grpc":    {GRPC: &spec.GRPCCheck{}},
		"smtp":    {SMTP: &spec.SMTPCheck{}},
		"udp":     {UDP: &spec.UDPCheck{}},
		"script":  {Script: &ServerScript{Command: []string{script}}},
		"process": {Script: &ServerScript{Processes: spec.Processes{Process: "nonexistent"}}},
		"several": {TCP: &spec.TCPCheck{}, UDP: &spec.UDPCheck{}},
	} {
		check.Server = server
		ctx, cancel := withTimeout(t.Context(), longTimeout)
		setLimit(0)
		err := network.Server(ctx, check)
		setLimit(limit.Cur)
		if !isLocal(err) {
			t.Errorf("%s without descriptors: %v is not a local error", name, err)
		}
		if err := network.Server(ctx, check); isLocal(err) {
			t.Errorf("%s with descriptors: %v is a local error", name, err)
		}
		cancel()
	}
}

func TestLocalError_DoesNotHideARealFailure(t *testing.T) {
	t.Parallel()
	network := Network{Dial: func(_ *net.Dialer, _ context.Context, network, _ string) (net.Conn, error) {
		if network == "tcp" {
			return nil, os.NewSyscallError("connect", syscall.ECONNREFUSED)
		}
		return nil, os.NewSyscallError("socket", syscall.ENOMEM)
	}}
	check := ServerCheck{Server: key("192.0.2.21:80"), Ping: &spec.PingCheck{}}
	if err := network.Server(t.Context(), check); !isLocal(err) {
		t.Errorf("%v is not a local error", err)
	}
	check.TCP = &spec.TCPCheck{}
	if err := network.Server(t.Context(), check); err == nil || isLocal(err) {
		t.Errorf("got %v, want a failure of the server", err)
	}
}

func TestLocalError_ShellThatCannotForkSetsNoWeight(t *testing.T) {
	for line, want := range map[string]bool{
		"/etc/check: 3: Cannot fork":                                                     true,
		"/etc/check: fork: retry: Resource temporarily unavailable":                      true,
		"psql: error: could not fork new process for connection: Cannot allocate memory": false,
	} {
		network, script := scriptNetwork(t, fmt.Sprintf("echo %q; exit 2", line))
		check := ServerCheck{Server: key("192.0.2.21:80"), Script: &ServerScript{Command: []string{script}, DynamicWeight: true}}
		if err := network.Server(t.Context(), check); isLocal(err) != want || passes(err) == want {
			t.Errorf("%q: got %v, want local = %t", line, err, want)
		}
	}
}

// A server starts with the last result of an equal check in another service.
func TestLocalError_CountsAgainstAFencedServerThatSharesACheck(t *testing.T) {
	t.Parallel()
	d := checked(fenced(cluster(one)), func(v *spec.HealthCheck) { v.Fall = 1 })
	onBench(t, d, func(b bench) {
		b.prober.set(ofOne, syscall.EMFILE)
		b.pass(5 * time.Second)

		shared := d.Clone()
		shared.VirtualServers["other"] = d.VirtualServers["web"]
		shared.RealServers["other"] = d.RealServers["web"]
		b.Set(shared, "other")
		b.wantServer(spec.ServerKey{VirtualServer: "other", Address: key(one).Address}, spec.Unhealthy, "too many open files")
	})
}

func TestLocalError_KeepsHealthUnlessFenced(t *testing.T) {
	t.Parallel()
	const cannotRun = "the check cannot run on this director: too many open files"
	up, down, added := key("192.0.2.21:80"), key("192.0.2.22:80"), key("192.0.2.23:80")
	onBench(t, cluster("192.0.2.21:80", "192.0.2.22:80"), func(b bench) {
		b.prober.set(down.String(), syscall.ECONNREFUSED)
		b.pass(5 * time.Second)
		for _, server := range []spec.ServerKey{up, down, added} {
			b.prober.set(server.String(), syscall.EMFILE)
		}
		d := cluster("192.0.2.21:80", "192.0.2.22:80", "192.0.2.23:80")
		b.Set(d)
		b.pass(10 * time.Second)
		b.wantServer(up, spec.Healthy, cannotRun)
		b.wantServer(down, spec.Unhealthy, cannotRun)
		b.wantServer(added, spec.SuspectedUnhealthy, cannotRun)
		if w := b.Warnings("web"); len(w) != 1 || w[0].Code != spec.WarningCheckCannotRun || !strings.Contains(w[0].Message, "192.0.2.21:80 and 2 more") {
			b.t.Errorf("warnings: %v", w)
		}
		if facts, _ := b.Facts(up); !facts.LocalError || b.Metrics().LocalErrors == 0 || strings.Count(b.log.String(), "cannot run") != 1 {
			b.t.Errorf("facts %+v, metrics %+v, log:\n%s", facts, b.Metrics(), b.log)
		}

		fenced := d.VirtualServers["web"]
		fenced.OnFailure = spec.Remove
		d.VirtualServers["web"] = fenced
		b.Set(d, "web")
		b.pass(3 * time.Second)
		b.wantServer(up, spec.Unhealthy, "too many open files")

		for _, server := range []spec.ServerKey{up, down, added} {
			b.prober.set(server.String(), nil)
		}
		b.pass(2 * time.Second)
		if w := b.Warnings("web"); len(w) != 0 {
			b.t.Errorf("warnings after recovery: %v", w)
		}
	})
}
