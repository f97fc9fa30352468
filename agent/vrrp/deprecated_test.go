package vrrp

import (
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	_ func(int, []Tracker) uint8          = EffectivePriority
	_ func(*Pulse, context.Context) error = (*Pulse).Run
	_ func(string) (*Traces, error)       = OpenTraces
)

type refusedAddresses []netip.Addr

func (r *refusedAddresses) Refuse(addresses []netip.Addr) error { *r = addresses; return nil }

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	if got, want := fmt.Sprint([]Oddity{OddChecksum, OddAddresses, OddInterval, OddOwner, OddVersion, OddAuthentication}), "[checksum_rfc5798 address_list interval two_owners version authentication]"; got != want {
		t.Errorf("constants are %s, want %s", got, want)
	}

	traces, err := OpenTraces(filepath.Join(t.TempDir(), "traces"))
	if err != nil {
		t.Fatal(err)
	}
	var refused refusedAddresses
	e := NewEngine(Config{Acceptance: &refused, Traces: traces})
	if err := e.PacketFilter.DropPacketsTo([]netip.Addr{addr("192.0.2.100")}); err != nil || len(refused) != 1 || e.Timestamps != traces {
		t.Errorf("refused %v, error %v, timestamps %p, want %p", refused, err, e.Timestamps, traces)
	}
	if e.Await() == nil || !e.preparing {
		t.Error("Await does not prepare a takeover")
	}
	if err := e.TakePart("unknown"); err == nil {
		t.Error("TakePart accepts an unknown instance")
	}

	m := MachineOf(MachineState{State: spec.InstanceBackup, Interval: spec.Duration(second), Grouped: true, Ready: true, FailedOver: true})
	if !m.Aside() || m.Remember() != m.Snapshot() {
		t.Errorf("Aside returned %t and Remember %+v", m.Aside(), m.Remember())
	}
	for _, step := range []struct {
		event Event
		want  spec.InstanceState
	}{
		{TakePart{}, spec.InstanceBackup}, {Together{}, spec.InstanceActive},
		{Yield{}, spec.InstanceBackup}, {HandOver{}, spec.InstanceInitialize},
	} {
		if m.Step(0, step.event); m.State() != step.want || m.Aside() {
			t.Errorf("after %T: state %s, failed over %t, want %s", step.event, m.State(), m.Aside(), step.want)
		}
	}
}
