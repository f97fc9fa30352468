package serving

import (
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Cluster has the snapshots of directors by name. An unreachable director has a nil snapshot.
type Cluster map[string]*spec.Snapshot

// MoveTime is how long a clean move may show two holders or none. Directors are read at different instants, so such a verdict
// counts only if a second read after this time confirms it.
const MoveTime = 200 * time.Millisecond

// Served reports whether a director holds or announces the VIP of a service, and every such director can serve it.
// A last-resort announcement counts only if there is no better one. An unreachable director matters only if no other
// has the VIP.
//
// If the snapshots do not show where the traffic arrives, as with a firewall mark or a VIP that other software manages,
// the verdict is the one that all candidates share, and otherwise Unknown.
func (c Cluster) Served(name string) spec.Answer { return c.judge(CanServe).served(name) }

// Redundant reports whether a service is served, and a second director with the same real servers is ready for it.
func (c Cluster) Redundant(name string) spec.Answer { return c.judge(CanServe).redundant(name) }

// Judge is a Cluster whose methods share their work between calls. It is not safe for concurrent use.
type Judge struct {
	Cluster
	standby *judge
}

// NewJudge returns a Judge of snapshots that do not change.
func (c Cluster) NewJudge() *Judge { return &Judge{c, c.judge(CanServe)} }

// Redundant is Cluster.Redundant.
func (j *Judge) Redundant(name string) spec.Answer { return j.standby.redundant(name) }

// SplitBrain names the directors that are all active for the VIP of a service. It is "" unless there are several.
func (c Cluster) SplitBrain(name string) string { return c.judge(CanServe).splitBrain(name) }

func (j *judge) splitBrain(name string) string {
	v, _ := j.find(name)
	active := slices.DeleteFunc(j.names(), func(d string) bool { return !j.indexOf(j.Cluster[d]).isActiveFor(v.Address) })
	if len(active) < 2 {
		return ""
	}

	return v.Address.String() + " is active on " + spec.FirstFew(active)
}

// find returns the directors that have a service, and its spec. During a rollout the specs differ, and that of a
// director with traffic counts.
func (j *judge) find(name string) (v spec.VirtualServer, having []string) {
	for _, d := range j.names() {
		service, exists := j.Cluster[d].Service(name)
		if !exists {
			continue
		}

		if having == nil || j.carries(j.Cluster[d], name) {
			v = service.Spec
		}
		having = append(having, d)
	}

	return v, having
}

// strongest returns the strongest position for the traffic of a service, and the reachable directors in that role.
func (j *judge) strongest(v spec.VirtualServer) (best position, directors []string) {
	for _, d := range j.names() {
		if j.Cluster[d] == nil {
			continue
		}

		switch own := j.positionFor(j.Cluster[d], v); {
		case own.role > best.role:
			best, directors = own, []string{d}
		case own.role == best.role:
			directors = append(directors, d)
		}
	}

	return best, directors
}

// Unreachable returns the directors without a snapshot, in order.
func (c Cluster) Unreachable() []string {
	return slices.DeleteFunc(c.names(), func(d string) bool { return c[d] != nil })
}

func (c Cluster) names() []string { return slices.Sorted(maps.Keys(c)) }
