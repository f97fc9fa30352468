package trial

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// verdict is what happens to an admitted write. The zero value puts the stored form of the virtual server into effect.
type verdict struct {
	// stagedBy is set to store the write, and keep the previous form running. The other fields apply only then.
	stagedBy spec.StageRule
	// blocked is for spec.Stage.Blocked.
	blocked string
	// immediate lists the servers whose stored weight or deletion takes effect within the stage.
	immediate []netip.AddrPort
	// review requests a check afterward of whether the stage can end.
	review bool
}

func (v verdict) stages() bool { return v.stagedBy != "" }

// serviceWrite is a write of a virtual server or of its real servers, as seen against one stored state. It belongs to one
// request, which builds a new one whenever the state may have changed.
type serviceWrite struct {
	Write
	// stored is what the write itself changes.
	stored change
	// whole leads from the running form to the one that the plan results in, as far as it has arrived.
	whole change
	plan  staging.Plan
	// staged is set if the virtual server has a stage before the write.
	staged bool
	// level and healthy describe the running form.
	level   level
	healthy []netip.AddrPort
}

// observe describes a write against the current state and health.
func (v *Verifier) observe(w Write, name string) (*serviceWrite, error) {
	before, after, err := v.preview(w)
	if err != nil {
		return nil, err
	}

	s := describe(w, change{name, before, after})
	s.level = v.levelOf(s.whole.from, name)
	s.healthy = v.withoutFailing(name, slices.Collect(maps.Keys(s.whole.from.RealServers[name])))
	return s, nil
}

// describe finds the plan of a write, and the forms that it lies between. It leaves the health of the service unset.
func describe(w Write, stored change) *serviceWrite {
	name, before, after := stored.name, stored.from, stored.to

	s := &serviceWrite{Write: w, stored: stored}
	_, s.staged = before.Stages[name]
	s.plan = staging.PlanOf(before, after, name, w.By)
	s.whole = change{name: name, from: staging.Effective(before), to: s.plan.Outcome(after, s.putsServer)}

	// Servers that joined during the stage have yet to prove themselves.
	if s.staged {
		s.whole.from = previousForm(before, name)
	}
	return s
}

// putsServer reports whether the write determines the spec of a real server. A group determines all of them.
func (s *serviceWrite) putsServer(address netip.AddrPort) bool {
	if s.Deletes || s.Kind == spec.KindVirtualServer {
		return false
	}

	return s.Kind == spec.KindRealServerGroup || strings.HasSuffix(s.Key, "/"+address.String())
}

// isManualDelete reports whether the write is an unverified delete by a plain API client, as opposed to a destroy.
func (s *serviceWrite) isManualDelete() bool { return s.Deletes && !s.Verify && s.By.ID == "" }

// reshapes reports whether the stored virtual server may differ from the running one after the write.
func (s *serviceWrite) reshapes() bool {
	putsService := s.Kind == spec.KindVirtualServer && !s.Deletes
	return s.staged || putsService
}

// hasMisfits reports whether the stored virtual server no longer admits some of its stored servers.
func (s *serviceWrite) hasMisfits() bool {
	return s.reshapes() && len(staging.Misfits(s.stored.to, s.stored.name)) > 0
}

// expectsUnknown reports whether servers that the plan could not name may still follow this write.
func (s *serviceWrite) expectsUnknown() bool {
	if s.plan.UpdatesUnknown {
		return true
	}

	// A group brings all of its servers in one write, even if it turns out to have none.
	putsGroup := s.Kind == spec.KindRealServerGroup && !s.Deletes

	return s.plan.AddsUnknown && !putsGroup && !s.stored.addsServer()
}

// remainingServers returns the servers that can still take connections once the plan is applied.
func (s *serviceWrite) remainingServers() map[netip.AddrPort]spec.RealServer {
	remaining := eligible(s.whole.to, s.whole.name, withBackupServers).RealServers[s.whole.name]

	// A note has weight 0 for every backup server that its plan writes, so the plan may be taking these out too.
	if s.stored.onlyTakesOut() {
		maps.DeleteFunc(remaining, func(address netip.AddrPort, server spec.RealServer) bool {
			_, written := s.plan.Weights[address]
			return server.Backup && written
		})
	}
	return remaining
}

// keepsOldServer reports whether the write leaves weight on a server that the plan does not add.
func (s *serviceWrite) keepsOldServer() bool {
	for address, server := range s.stored.to.RealServers[s.stored.name] {
		if server.Weight > 0 && s.plan.Weights[address] == 0 {
			return true
		}
	}
	return false
}
