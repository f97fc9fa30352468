package probe

import (
	"context"
	"fmt"
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

// The descriptor limit is that of the whole process, so this test is not parallel.
func TestLocalError_EveryKindReportsMissingDescriptors(t *testing.T) {
	network, script := scriptNetwork(t, "exit 0")
	server := key(probetest.ClosedPort(t))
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
		ctx, cancel := WithTimeout(t.Context(), longTimeout)
		setLimit(0)
		err := network.Server(ctx, check)
		setLimit(limit.Cur)
		if !IsLocal(err) {
			t.Errorf("%s without descriptors: %v is not a local error", name, err)
		}
		if err := network.Server(ctx, check); IsLocal(err) {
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
	if err := network.Server(t.Context(), check); !IsLocal(err) {
		t.Errorf("%v is not a local error", err)
	}
	check.TCP = &spec.TCPCheck{}
	if err := network.Server(t.Context(), check); err == nil || IsLocal(err) {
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
		got := new(Notes).Run(t.Context(), func(ctx context.Context) error { return network.Server(ctx, check) })
		if got.Local != want || (got.Weight == nil) != want {
			t.Errorf("%q: got %+v, want local = %t", line, got, want)
		}
	}
}
