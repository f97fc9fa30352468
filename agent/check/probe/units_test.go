package probe

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func probeUnit(t *testing.T, u *Units, timeout time.Duration) error {
	ctx, cancel := WithTimeout(t.Context(), timeout)
	defer cancel()
	return u.probe(ctx, "web.service")
}

func TestUnitCheckIsInconclusiveWithoutTheBus(t *testing.T) {
	t.Parallel()
	units := &Units{Socket: filepath.Join(t.TempDir(), "bus")}
	if err := probeUnit(t, units, time.Minute); !errors.Is(err, spec.ErrInconclusive) || asInconclusive(err).Unit != spec.UnitUnknown {
		t.Errorf("without a socket: %v", err)
	}

	frozen, err := net.Listen("unix", units.Socket)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = frozen.Close() }()
	if err := probeUnit(t, units, 20*time.Millisecond); !errors.Is(err, spec.ErrInconclusive) {
		t.Errorf("with a frozen bus: %v", err)
	}

	// A caller without a timeout waits for the bus meanwhile. It must not make the round overrun its own.
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, _ = frozen.Accept() // the connection of the last round
	go func() { _ = units.Check(ctx) }()
	waiting, _ := frozen.Accept()
	defer func() { _ = waiting.Close() }()
	if err := probeUnit(t, units, 20*time.Millisecond); !errors.Is(err, spec.ErrInconclusive) {
		t.Errorf("behind another caller: %v", err)
	}
}

func TestUnitThatDiesWhileTheBusIsAwayFails(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	events := filepath.Join(root, "cgroup.events")
	write := func(content string) {
		if err := os.WriteFile(events, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	write("populated 0\n")
	if processesIn("/", []string{root}).gone() {
		t.Error("a service that never had a process counts as dead")
	}

	write("populated 1\n")
	units := &Units{Socket: filepath.Join(root, "bus"), processes: map[string]unitProcesses{"web.service": processesIn("/", []string{root})}}
	if err := probeUnit(t, units, time.Minute); !errors.Is(err, spec.ErrInconclusive) || asInconclusive(err).Unit != spec.UnitRunning {
		t.Errorf("while it runs: %v", err)
	}

	for state, change := range map[string]func(){"empty": func() { write("populated 0\n") }, "removed": func() { _ = os.Remove(events) }} {
		change()
		if err := probeUnit(t, units, time.Minute); !isDown(err) || errors.Is(err, spec.ErrInconclusive) {
			t.Errorf("with its control group %s: %v", state, err)
		}
	}
}
