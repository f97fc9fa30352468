package conflicts

import (
	"fmt"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// plannedFollows remembers the VRRP instances of the current plan and the virtual servers that follow them. A director
// only knows what there is before the apply.
type plannedFollows struct {
	mu sync.Mutex
	// on has the directors on which instances are after the plan, and off those that lose them.
	on, off map[string][]string
	// followers are virtual servers.
	followers map[string]follower
}

type follower struct {
	instance  string
	directors []string
}

// addInstance remembers an instance that exists after the plan.
func (p *plannedFollows) addInstance(name string, directors []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.on == nil {
		p.on = map[string][]string{}
	}
	p.on[name] = directors
}

// removeInstance remembers an instance that the plan deletes on these directors, and returns the virtual servers that
// follow it there.
func (p *plannedFollows) removeInstance(name string, directors []string) (followers []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.off == nil {
		p.off = map[string][]string{}
	}
	p.off[name] = directors
	for service, f := range p.followers {
		if f.instance == name && slices.ContainsFunc(f.directors, func(d string) bool { return slices.Contains(directors, d) }) {
			followers = append(followers, service)
		}
	}
	slices.Sort(followers)
	return followers
}

// addFollower remembers a virtual server that follows an instance. It returns the directors that will not have the
// instance, and whether that is because the plan deletes it.
func (p *plannedFollows) addFollower(service string, f follower) (absent []string, deleted bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.followers == nil {
		p.followers = map[string]follower{}
	}
	p.followers[service] = f
	if on, planned := p.on[f.instance]; planned {
		return cluster.Without(f.directors, on), false
	}
	for _, d := range f.directors {
		if slices.Contains(p.off[f.instance], d) {
			absent = append(absent, d)
		}
	}
	return absent, true
}

// addFollower checks that a planned virtual server finds the instance that it follows.
func (p *Plan) addFollower(service string, f follower) spec.FieldErrors {
	instance := f.instance
	if instance == "" {
		return nil
	}
	absent, deleted := p.follows.addFollower(service, f)
	switch {
	case len(absent) == 0 || deleted && p.staysElsewhere(instance, absent):
		return nil
	case deleted:
		return spec.FieldErrors{{Pointer: "/follow", Detail: followsDeleted(instance)}}
	}
	return spec.FieldErrors{{Pointer: "/directors", Detail: fmt.Sprintf(
		"VRRP instance %q, which the virtual server follows, is not on %s: set directors = "+
			"lvs_vrrp_instance.….directors, using the name of that resource", instance, diagnostic.JoinNames(absent))}}
}

func followsDeleted(instance string) string {
	return fmt.Sprintf("this plan deletes VRRP instance %q, so no director would serve the virtual server: follow "+
		"another instance by reference (lvs_vrrp_instance.….name), or remove follow", instance)
}

// removeInstance reports virtual servers that still follow an instance which the plan deletes.
func (p *Plan) removeInstance(name string, directors []string) spec.FieldErrors {
	followers := p.follows.removeInstance(name, directors)
	if len(followers) == 0 || p.staysElsewhere(name, directors) {
		return nil
	}
	return spec.FieldErrors{{Pointer: "/name",
		Detail: fmt.Sprintf("virtual server %s: %s", diagnostic.JoinNames(followers), followsDeleted(name))}}
}

// staysElsewhere reports whether the instance passes to another resource of the same plan, and so is not deleted.
func (p *Plan) staysElsewhere(instance string, directors []string) bool {
	return !slices.ContainsFunc(directors, func(d string) bool {
		return !p.transfers.AwaitTransfer(d, cluster.ObjectID{Kind: spec.KindVRRPInstance, Key: instance})
	})
}
