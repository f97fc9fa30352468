package keepalived

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// groupHookPrefix distinguishes the hooks of a sync group from those of the instance that carries them.
const groupHookPrefix = "group-"

// hookCommands returns the members' commands for one hook.
func (r *router) hookCommands(name string) ownCommands {
	own := ownCommands{}
	for _, m := range r.members {
		if hook, exists := m.Notify[name]; exists {
			own[m.director] = hook.Command
		}
	}
	return own
}

// hooksOn returns the hooks as a member will have them: those of the first member, each with this member's own command.
func (r *router) hooksOn(m member) map[string]spec.Hook {
	hooks := maps.Clone(r.Notify)
	for name, hook := range hooks {
		if own, exists := m.Notify[name]; exists {
			hook.Command = own.Command
			hooks[name] = hook
		}
	}
	return hooks
}

// compareHooks reports the hooks that only some members have. A hook's name determines all of its settings but the command.
func (r *router) compareHooks(first, m member) {
	for _, name := range slices.Sorted(maps.Keys(first.Notify)) {
		if _, exists := m.Notify[name]; !exists {
			r.todo(m.at, "%s lacks the hook %s, and gets the command of %s: if that is wrong there, add its own to commands",
				m.director, name, first.director)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(m.Notify)) {
		if _, exists := first.Notify[name]; !exists {
			r.todo(m.at, "the hook %s of %s (%s) is omitted, because %s lacks it: add it to notify, with commands for each director",
				name, m.director, render(listOf(passwordsOfUses(m.programs).masked(m.Notify[name].Command))), first.director)
		}
	}
}

// alignGroupHooks puts the hooks of a sync group on the same virtual router on all directors. They start on the group's first
// instance, and the files may define the instances in different orders.
func alignGroupHooks(all []*router) {
	var carriers []*router
	var placed set[*syncGroup]
	for _, r := range all {
		if first := r.members[0]; first.group != nil && first.group.instances[0] == first.instance {
			carriers = append(carriers, r)
			placed.add(first.group)
		}
	}

	for _, r := range carriers {
		for _, m := range r.members[1:] {
			if m.group == nil || placed[m.group] {
				continue
			}
			placed.add(m.group)
			m.group.moveHooks(m.instance)
		}
	}
}

// moveHooks moves the group's hooks and their programs from its first instance to another one.
func (g *syncGroup) moveHooks(to *instance) {
	from := g.instances[0]
	if from == to || len(g.Notify) == 0 {
		return
	}

	if to.Notify == nil {
		to.Notify = map[string]spec.Hook{}
	}
	for name := range g.Notify {
		to.Notify[groupHookPrefix+name] = from.Notify[groupHookPrefix+name]
		delete(from.Notify, groupHookPrefix+name)
	}

	var kept []use
	for _, u := range from.programs {
		if slices.ContainsFunc(g.programs, func(ofGroup use) bool { return ofGroup.at == u.at }) {
			to.use(u)
		} else {
			kept = append(kept, u)
		}
	}
	from.programs = kept
	from.groups, to.groups = nil, from.groups
}
