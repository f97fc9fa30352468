package keepalived

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// use is a line that makes keepalived run a program.
type use struct {
	program
	at *statement
	// user is whom it runs as: the line's own word for it, or else that of script_user, which is byDefault. "" is root.
	user      string
	byDefault *statement
}

// uses are the programs that one object runs.
type uses struct{ programs []use }

func (u *uses) use(one ...use) { u.programs = append(u.programs, one...) }

// userOf reads a user, behind whom a group may stand.
func userOf(to noted, s *statement, words []string) string {
	if len(words) == 0 {
		return ""
	}
	if group := strings.Join(words[1:], " "); group != "" && group != words[0] {
		to.list().look(s, "an agent runs programs with the user's own group alone: is that %s?", group)
	}
	return words[0]
}

// grant lets agents run a program, in the words of their file.
type grant struct {
	path, user string
	// arguments are the only ones that it may have. nil allows any.
	arguments []string
	// copied is set for a program in the agents' own folder, which needs no grant.
	copied bool
	by     *statement
}

// grants returns what agents have to be granted for what the configuration runs. The object that needs one first says so.
func (c *configuration) grants() []grant {
	var all []grant
	for _, s := range c.scripts {
		all = s.grant(all, s.programs, s.Command)
	}
	for _, r := range c.routers {
		for _, m := range r.members {
			for _, name := range slices.Sorted(maps.Keys(r.Notify)) {
				all = r.grant(all, m.programs, r.Notify[name].Command)
			}
		}
	}
	for _, b := range c.services {
		for _, name := range slices.Sorted(maps.Keys(b.Notify)) {
			all = b.grant(all, b.programs, b.Notify[name].Command)
		}
	}
	all = slices.DeleteFunc(all, func(g grant) bool { return g.copied })
	for _, d := range c.directors {
		if s := d.globals.user; s != nil && !s.used {
			c.idle(s, "nothing runs as this user")
		}
	}
	slices.SortFunc(all, func(a, b grant) int { return cmp.Compare(a.path, b.path) })
	return all
}

// grant adds what a command needs that one of the lines runs.
func (r *remarks) grant(all []grant, lines []use, command []string) []grant {
	for _, u := range lines {
		if !slices.Equal(u.command, command) || len(command) == 0 {
			continue
		}
		if u.byDefault != nil {
			u.byDefault.used = u.byDefault.used || u.ofSystem || path.IsAbs(u.from)
		}
		g := grant{path: command[0], user: cmp.Or(u.user, "root"), copied: !u.ofSystem && !path.IsAbs(u.from), by: u.at}
		if u.asRoot {
			g.user = "root"
		}
		if u.ofSystem {
			g.arguments = append([]string{}, command[1:]...)
		}
		i := slices.IndexFunc(all, func(o grant) bool { return o.path == g.path })
		switch {
		case i < 0:
			if all = append(all, g); g.copied {
				r.look(u.at, "copy %s to %s on each director, where an agent runs programs, without privileges", u.from, scriptsFolder)
				continue
			}
			r.look(u.at, "%s", g.todo())
		case all[i].user != g.user:
			r.look(u.at, "an agent runs %s as one user alone: as %s, which %s wants", g.path, all[i].user, all[i].by.near(u.at))
		case !slices.Equal(all[i].arguments, g.arguments):
			r.look(u.at, "an agent may run %s only as %s does: write a script for this one in %s", g.path, all[i].by.near(u.at), scriptsFolder)
		}
	}
	return all
}

// todo says what to write into the agent's file.
func (g grant) todo() string {
	todo := fmt.Sprintf("let it run there, as keepalived does: program %q { user = %q } in agent.hcl on each director", g.path, g.user)
	if g.arguments != nil {
		todo = fmt.Sprintf("let it run: program %q in agent.hcl on each director, with user = %q and arguments = %s", g.path, g.user, render(listOf(g.arguments)))
	}
	if home := g.home(); home != "" {
		todo += "; " + hiddenHome(home)
	}
	return todo
}

// home returns the folder of the program's path that the agent's service does not see, or "".
func (g grant) home() string {
	for _, folder := range []string{"/root", "/home", "/run/user"} {
		inside := func(name string) bool { return strings.HasPrefix(name, folder+"/") }
		if inside(g.path) || slices.ContainsFunc(g.arguments, inside) {
			return folder
		}
	}
	return ""
}

func hiddenHome(folder string) string {
	return "the agent's service does not see " + folder + ": move the program, or set ProtectHome=read-only with systemctl edit lvs-agent"
}

// programsFile returns the blocks for the agents' file, or "".
func programsFile(all []grant) string {
	if len(all) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString("# What agents need to run the programs that keepalived runs. Add it to /etc/lvs-agent/agent.hcl on each director.\n")
	for _, g := range all {
		fields := object{{"user", g.user}}
		if g.arguments != nil {
			fields.set("arguments", listOf(g.arguments))
		}
		b.WriteString("\n")
		if home := g.home(); home != "" {
			wrap(&b, "TODO "+hiddenHome(home))
		}
		b.WriteString("program " + quote(g.path) + " {\n")
		writeFields(&b, fields, "  ")
		b.WriteString("}\n")
	}
	return b.String()
}
