package tune

import (
	"errors"
	"fmt"
	"log/slog"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var _ Machine = Local{}

type fixedRole Role

func (r fixedRole) Role(string) Role { return Role(r) }

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	if got, want := fmt.Sprint([]DriftPolicy{Repair, Report}, DefaultResyncInterval), "[repair report] 30s"; got != want {
		t.Errorf("constants are %s, want %s", got, want)
	}
	if got, want := fmt.Sprint(int(RoleUnknown), int(RoleActive), int(RoleOther)), "0 1 2"; got != want {
		t.Errorf("constants are %s, want %s", got, want)
	}

	memory, kernel := NewMemory(), ipvs.NewFakeSettings()
	tuner := New(Config{
		IPVS: kernel, Roles: fixedRole(RoleActive), Ledger: &link.MemoryLedgerOf[Former]{}, Log: slog.New(slog.DiscardHandler),
		Machine: struct{ Machine }{memory}, // only the three original methods
	})
	want := spec.IPVSSettings{Sysctls: &spec.IPVSSysctls{IPv6Forward: new(true)}}
	if errs := tuner.Check(t.Context(), want); errs != nil {
		t.Error(errs)
	}
	tuner.Set(&want)
	if err := errors.Join(tuner.Sync(t.Context()), tuner.Rest(t.Context())); err != nil {
		t.Fatal(err)
	}
	if got, err := memory.Sysctl("net.ipv6.conf.all.forwarding"); got != 1 || err != nil || tuner.DriftPolicy != Repair {
		t.Errorf("forwarding %d, policy %q, error %v", got, tuner.DriftPolicy, err)
	}

	before, _ := memory.Interface("eth0")
	memory.Renew()
	if after, err := memory.Interface("eth0"); err != nil || after.Index == before.Index {
		t.Errorf("after Renew: %v, %v, want a new index", after, err)
	}
	memory.Without("eth0")
	if _, err := memory.Interface("eth0"); err == nil {
		t.Error("the interface remains after Without")
	}
}
