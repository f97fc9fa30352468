package migration

import (
	"errors"
	"io/fs"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// conflict is a keepalived that manages a VIP or a service of the agent, or whose file is closed to it.
type conflict struct {
	warning spec.Warning
	runs    func() bool
}

// Survey looks for a keepalived that has started since the agent got its objects, and records the result for Warnings. It
// returns a warning for the log if it cannot check.
func (g *Guard) Survey(own spec.Desired) (unchecked spec.Warnings) {
	if isEmpty(own) {
		g.conflict.Store(nil)
		return nil
	}

	seen, err := g.current()
	shared, unchecked := sharedWith(seen.managed, own), uncheckedWarnings(err)

	// Configuration management that starts keepalived again also resets the mode of its file, which often has a password.
	isDenied := seen.runs != nil && errors.Is(err, fs.ErrPermission)

	var found *conflict
	switch {
	case seen.inContainer:
	case len(shared) > 0:
		found = &conflict{spec.KeepalivedConflict(seen.file, spec.FirstFew(shared)), seen.runs}
	case isDenied:
		found = &conflict{unchecked[0], seen.runs}
	}
	g.conflict.Store(found)
	return unchecked
}

// Warnings returns what the last Survey has found, until that keepalived exits. It never waits for a survey, because the other
// directors read the status during a failover.
func (g *Guard) Warnings() spec.Warnings {
	if found := g.conflict.Load(); found != nil && found.runs() {
		return spec.Warnings{found.warning}
	}
	return nil
}

// sharedWith returns the VIPs and the endpoints of services that both states have.
func sharedWith(managed, own spec.Desired) []string {
	if isEmpty(managed) {
		return nil
	}

	shared, theirs := claims(own), claims(managed)
	maps.DeleteFunc(shared, func(claim string, _ bool) bool { return !theirs[claim] })
	return slices.Sorted(maps.Keys(shared))
}

func claims(d spec.Desired) map[string]bool {
	all := map[string]bool{}
	for vip := range d.InstanceVIPs() {
		all[vip.String()] = true
	}
	for _, service := range d.VirtualServers {
		all[service.Endpoint()] = true
	}
	return all
}

func isEmpty(d spec.Desired) bool { return len(d.VRRPInstances)+len(d.VirtualServers) == 0 }
