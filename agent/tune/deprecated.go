// Package tune is the former name of package ipvssettings.
//
// Deprecated: Use [ipvssettings].
package tune

import (
	"context"
	"log/slog"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// DriftPolicy is the former name of drift.Policy.
//
// Deprecated: Use [drift.Policy].
type DriftPolicy = drift.Policy

// Repair is the former name of drift.Repair.
//
// Deprecated: Use [drift.Repair].
const Repair = drift.Repair

// Report is the former name of drift.Report.
//
// Deprecated: Use [drift.Report].
const Report = drift.Report

// DefaultResyncInterval is the former name of drift.DefaultResyncInterval.
//
// Deprecated: Use [drift.DefaultResyncInterval].
const DefaultResyncInterval = drift.DefaultResyncInterval

// Former is the former name of ipvssettings.Original.
//
// Deprecated: Use [ipvssettings.Original].
type Former = ipvssettings.Original

// IPVS is the former name of ipvssettings.IPVS.
//
// Deprecated: Use [ipvssettings.IPVS].
type IPVS = ipvssettings.IPVS

// Interface is the former name of ipvssettings.Interface.
//
// Deprecated: Use [ipvssettings.Interface].
type Interface = ipvssettings.Interface

// Ledger is the former name of ipvssettings.Ledger.
//
// Deprecated: Use [ipvssettings.Ledger].
type Ledger = ipvssettings.Ledger

// Local is the former name of ipvssettings.LocalMachine.
//
// Deprecated: Use [ipvssettings.LocalMachine].
type Local = ipvssettings.LocalMachine

// Role is the former name of ipvssettings.Role.
//
// Deprecated: Use [ipvssettings.Role].
type Role = ipvssettings.Role

// Roles is the former name of ipvssettings.Roles.
//
// Deprecated: Use [ipvssettings.Roles].
type Roles = ipvssettings.Roles

// RoleUnknown is the former name of ipvssettings.RoleUnknown.
//
// Deprecated: Use [ipvssettings.RoleUnknown].
const RoleUnknown = ipvssettings.RoleUnknown

// RoleActive is the former name of ipvssettings.RoleActive.
//
// Deprecated: Use [ipvssettings.RoleActive].
const RoleActive = ipvssettings.RoleActive

// RoleOther is the former name of ipvssettings.RoleInactive.
//
// Deprecated: Use [ipvssettings.RoleInactive].
const RoleOther = ipvssettings.RoleInactive

// Machine reads and sets sysctls and looks up interfaces.
//
// Deprecated: Use [ipvssettings.Machine].
type Machine interface {
	Sysctl(key string) (int, error)
	SetSysctl(key string, value int) error
	Interface(name string) (Interface, error)
}

// withoutRoutes adapts a Machine that cannot list routes, which disables the check of router advertisements.
type withoutRoutes struct{ Machine }

func (withoutRoutes) AdvertisedRoutes() ([]string, error) { return nil, nil }

// Config configures a Tuner.
//
// Deprecated: Use [ipvssettings.Config].
type Config struct {
	IPVS           IPVS
	Machine        Machine
	Roles          Roles
	Ledger         Ledger
	Log            *slog.Logger
	Identity       string
	Publish        func(...spec.Event)
	DriftPolicy    DriftPolicy
	ResyncInterval time.Duration
}

// Tuner reconciles the IPVS settings. Changing its Config after New has no effect.
//
// Deprecated: Use [ipvssettings.Reconciler].
type Tuner struct {
	Config
	*ipvssettings.Reconciler
}

// New returns an idle Tuner.
//
// Deprecated: Use [ipvssettings.New].
func New(c Config) *Tuner {
	machine, ok := c.Machine.(ipvssettings.Machine)
	if !ok {
		machine = withoutRoutes{c.Machine}
	}
	r := ipvssettings.New(ipvssettings.Config{
		IPVS: c.IPVS, Machine: machine, Roles: c.Roles, Ledger: c.Ledger, Log: c.Log, Identity: c.Identity,
		Publish: c.Publish, DriftPolicy: c.DriftPolicy, ResyncInterval: c.ResyncInterval,
	})
	c.Publish, c.DriftPolicy, c.ResyncInterval = r.Publish, r.DriftPolicy, r.ResyncInterval // with their defaults
	return &Tuner{c, r}
}

// Rest is the former name of BecomeBackup.
//
// Deprecated: Use [ipvssettings.Reconciler.BecomeBackup].
func (t *Tuner) Rest(ctx context.Context) error { return t.BecomeBackup(ctx) }

// Memory is a Machine for tests.
//
// Deprecated: Use [ipvssettings.FakeMachine].
type Memory struct{ *ipvssettings.FakeMachine }

// NewMemory returns a Memory with the kernel's defaults.
//
// Deprecated: Use [ipvssettings.NewFakeMachine].
func NewMemory() *Memory { return &Memory{ipvssettings.NewFakeMachine()} }

// Without is the former name of Remove.
//
// Deprecated: Use [ipvssettings.FakeMachine.Remove].
func (m *Memory) Without(names ...string) { m.Remove(names...) }

// Renew is the former name of ReplaceInterfaces.
//
// Deprecated: Use [ipvssettings.FakeMachine.ReplaceInterfaces].
func (m *Memory) Renew() { m.ReplaceInterfaces() }
