package check

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyAnOverdueHandshakeIsUnresponsive(t *testing.T) {
	t.Parallel()

	began := time.Now()
	s := &series{end: func(error) {}, lastDue: began, notes: &probe.Notes{}}
	server := &target{series: s, want: &plan{method: &method{}}}
	want := func(situation string, after time.Duration, want bool) {
		if got := server.facts(began.Add(after)).Unresponsive; got != want {
			t.Errorf("%s: unresponsive is %t", situation, got)
		}
	}

	network := probe.Network{Dial: func(*net.Dialer, context.Context, string, string) (net.Conn, error) {
		want("distant server", 300*time.Millisecond, false)
		want("dead address", time.Second, true)
		conn, _ := net.Pipe()
		return conn, nil
	}}
	check := probe.ServerCheck{Server: key(one), TCP: &spec.TCPCheck{}}
	if err := s.notes.Run(t.Context(), func(ctx context.Context) error { return network.Server(ctx, check) }).Err; err != nil {
		t.Fatal(err)
	}
	want("slow server", time.Second, false)
}
