package keepalived

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/idiom"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// scriptRun is one way in which a director runs a script.
type scriptRun struct {
	idiom.Script
	at *statement
	// owner has the remarks of the converted object. router is that object for a hook of an instance, and otherwise nil.
	owner  *remarks
	router *router
}

// readScripts adds a TODO for each line of a script that behaves differently under an agent.
func (c *configuration) readScripts() {
	for _, d := range c.directors {
		readEach(d.tree.host(), c.scriptRuns(d, Machine{}), func(run scriptRun, report idiom.Report) {
			for _, f := range report.Findings {
				run.owner.todo(run.at, "%s", f)
			}
			if run.router != nil {
				run.router.hooksStart = append(run.router.hooksStart, report.Starts...)
			}
		})
	}
}

// compareScripts adds the lines that can cost a VIP or a failover to the differences, and returns the others.
func (x *Expected) compareScripts(m Machine) (others remarks) {
	readEach(m.Scripts, x.c.scriptRuns(x.of, m), func(run scriptRun, report idiom.Report) {
		for _, f := range report.Findings {
			if f.Costly {
				x.todo(run.at, "this can cost a VIP or a failover: %s", f)
			} else {
				others.todo(run.at, "%s", f)
			}
		}
	})
	return others.sorted()
}

// readEach reports each finding only for the first line that runs its script, which many objects may share.
func readEach(host idiom.Host, runs []scriptRun, visit func(scriptRun, idiom.Report)) {
	seen := map[idiom.Finding]bool{}
	for _, run := range runs {
		report := host.Read(run.Script)
		report.Findings = slices.DeleteFunc(report.Findings, func(f idiom.Finding) bool {
			isRepeated := seen[f] && f.File != ""
			seen[f] = true
			return isRepeated
		})
		visit(run, report)
	}
}

// scriptRuns returns the check scripts and hooks of a director.
func (c *configuration) scriptRuns(d *director, m Machine) (all []scriptRun) {
	merged := map[string]*checkScript{}
	for _, s := range c.scripts {
		merged[s.name] = s
	}

	for _, s := range d.scripts {
		to := merged[objectName(s.name)]
		if to == nil || !s.tracked {
			continue
		}

		role := c.roleOf(to, d, m)
		if isBuiltIn := len(s.programs) == 0; isBuiltIn {
			all = append(all, scriptRun{Script: idiom.Script{Command: idiom.CommandOf(s.CheckScript), Role: role}, at: s.at, owner: &to.remarks})
		}
		for _, u := range s.programs {
			all = append(all, u.runAs(role, &to.remarks))
		}
	}

	for _, r := range c.routers {
		for _, member := range r.members {
			if member.director == d.name {
				all = append(all, hookRuns(member.programs, member.Notify, &r.remarks, r)...)
			}
		}
	}
	for _, b := range c.services {
		if slices.Contains(b.directors, d.name) {
			all = append(all, hookRuns(b.programs, b.Notify, &b.remarks, nil)...)
		}
	}
	return all
}

func hookRuns(lines []use, hooks map[string]spec.Hook, owner *remarks, of *router) (all []scriptRun) {
	for _, u := range lines {
		role := idiom.BackupHook
		for _, hook := range hooks {
			// Of the hooks that share a command, one that may run on the VIP's holder decides.
			own := idiom.HookRole(hook)
			if slices.Equal(hook.Command, u.command) && role != idiom.Hook && own != idiom.BackupHook {
				role = own
			}
		}

		run := u.runAs(role, owner)
		run.router = of
		all = append(all, run)
	}
	return all
}

// runAs describes the line with the grant that the conversion writes for it.
func (u use) runAs(role idiom.Role, owner *remarks) scriptRun {
	user := cmp.Or(u.user, "root")
	if u.asRoot {
		user = "root"
	}

	account := idiom.Account{User: user, HostEnvironment: user == "root"}
	return scriptRun{Script: idiom.Script{Command: u.command, Role: role, Account: account}, at: u.at, owner: owner}
}

// roleOf returns idiom.Check if a failure of the script moves the VIPs of all instances that track it.
func (c *configuration) roleOf(s *checkScript, d *director, m Machine) idiom.Role {
	role := idiom.WeakCheck
	for _, r := range c.routers {
		track, tracks := r.TrackScripts[s.name]
		i := slices.IndexFunc(r.members, func(one member) bool { return one.director == d.name })
		if !tracks || i < 0 {
			continue
		}

		own := expectedInstance{r.members[i], r.on(r.members[i])}
		if role = idiom.TrackerRole(own.VRRPInstance, track, r.otherPriorities(own, m)); role == idiom.WeakCheck {
			break
		}
	}
	return role
}

// otherPriorities returns the configured priorities of the other directors, from their files, agents and adverts.
func (r *router) otherPriorities(own expectedInstance, m Machine) (all []int) {
	for _, other := range r.members {
		if other.director != own.director {
			all = append(all, other.Priority)
		}
	}
	for _, v := range m.Successor {
		if v.VirtualRouterID == r.VirtualRouterID {
			all = append(all, v.Priority)
		}
	}

	// A healthy director advertises its priority plus its positive weights.
	bonus := 0
	for _, track := range r.TrackScripts {
		bonus += max(0, track.Weight)
	}
	for _, a := range m.Adverts {
		if own.isOf(a) && !a.Sent {
			all = append(all, a.Priority-bonus)
		}
	}
	return all
}

// host returns the director as this host can read it.
func (t tree) host() idiom.Host {
	if isDirector := t.known && t.root == ""; isDirector {
		return idiom.Host{}
	}

	return idiom.Host{Copies: func(file string) []string {
		start, rest := t.place(t.top, file)
		places := []string{filepath.Join(start.local, rest), filepath.Join(t.top.local, filepath.Base(file))}
		if t.single {
			places = append(places, file)
		}
		return places
	}}
}
