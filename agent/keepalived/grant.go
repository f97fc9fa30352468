package keepalived

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// use is a line that makes keepalived run a program.
type use struct {
	program
	at *statement
	// user runs the program, and is "" if root is only assumed. It comes from the line itself, from the script_user statement in
	// byDefault, or from Input.ScriptUser.
	user      string
	byDefault *statement
	isHook    bool
}

// uses are the programs that one object runs.
type uses struct{ programs []use }

func (u *uses) use(one ...use) { u.programs = append(u.programs, one...) }

// userName matches a word that may name a user.
var userName = regexp.MustCompile(`^\w[\w.-]*$`)

// userOf parses a user name that may be followed by a group.
func userOf(to remarkTarget, s *statement, words []string) string {
	if len(words) == 0 {
		return ""
	}

	// Without quotes, the first argument of a command is taken for its user, which programs.hcl shows in plain text.
	hasPassword := maskedText(words[0], s.passwords()) != words[0]
	if hasPassword && !userName.MatchString(words[0]) {
		to.list().todo(s, "keepalived takes the second word for a user name: put the whole command in quotes")
		return ""
	}

	if group := strings.Join(words[1:], " "); group != "" && group != words[0] {
		to.list().todo(s, "an agent runs programs with only the user's own group: is that %s?", group)
	}
	return words[0]
}

// grant is an agent.hcl block that allows a program to run.
type grant struct {
	path  string
	calls []call
	// positions indexes calls by their arguments.
	positions map[string]int
	// exact is set if the program may have only the arguments of its calls.
	exact bool
	// rootHook and rootCheck are set if root runs the program as such. Only a hook can leave the sandbox.
	rootHook, rootCheck bool
	// assumesRoot is set if the program's user depends on whether the director has keepalived_script.
	assumesRoot bool
	// copied is set for a program in the agents' own directory, which needs no grant.
	copied bool
	// first are the remarks of the object that needs the grant first.
	first *remarks
	// onlyOn has the directors that run the program, unless all do. An agent reports a grant for a program that it lacks.
	onlyOn []string
}

// grantList has grants in the order of their first use.
type grantList struct {
	all    []*grant
	byPath map[string]*grant
	// runners has the directors that run each program.
	runners map[string]set[string]
}

// runsOn records that directors run a command.
func (l *grantList) runsOn(command []string, directors ...string) {
	if len(command) == 0 {
		return
	}

	runners := l.runners[command[0]]
	for _, name := range directors {
		runners.add(name)
	}
	l.runners[command[0]] = runners
}

// call is one way in which a program runs.
type call struct {
	arguments []string
	user      string
	by        *statement
}

// grants returns the grants that the configuration's programs need, and adds a remark to the first object that needs each.
func (c *configuration) grants() []*grant {
	found := &grantList{byPath: map[string]*grant{}, runners: map[string]set[string]{}}
	for _, s := range c.scripts {
		for _, d := range c.directors {
			command := s.commands.on(d.name, s.Command)
			s.grant(found, s.programs, command)
			found.runsOn(command, d.name)
		}
	}
	for _, r := range c.routers {
		for _, m := range r.members {
			hooks := r.hooksOn(m)
			for _, name := range slices.Sorted(maps.Keys(hooks)) {
				r.grant(found, m.programs, hooks[name].Command)
				found.runsOn(hooks[name].Command, m.director)
			}
		}
	}
	for _, b := range c.services {
		for _, name := range slices.Sorted(maps.Keys(b.Notify)) {
			b.grant(found, b.programs, b.Notify[name].Command)
			found.runsOn(b.Notify[name].Command, b.directors...)
		}
	}

	for _, g := range found.all {
		if runners := found.runners[g.path]; len(runners) < len(c.directors) {
			g.onlyOn = slices.Sorted(maps.Keys(runners))
		}
		if !g.copied {
			g.first.todo(g.calls[0].by, "%s", g.todo())
		}
	}

	all := slices.DeleteFunc(found.all, func(g *grant) bool { return g.copied })
	for _, d := range c.directors {
		if s := d.globals.user; s != nil && !s.used {
			c.idle(s, "nothing runs as this user")
		}
	}

	slices.SortFunc(all, func(a, b *grant) int { return cmp.Compare(a.path, b.path) })
	return all
}

// grant adds the grant for a command that one of the lines runs.
func (r *remarks) grant(found *grantList, lines []use, command []string) {
	for _, u := range lines {
		if !slices.Equal(u.command, command) || len(command) == 0 {
			continue
		}
		if u.byDefault != nil {
			u.byDefault.used = u.byDefault.used || u.ofSystem || path.IsAbs(u.from)
		}

		one := call{arguments: command[1:], user: cmp.Or(u.user, "root"), by: u.at}
		if u.asRoot {
			one.user = "root"
		}

		g := found.byPath[command[0]]
		if g == nil {
			g = &grant{
				path:      command[0],
				positions: map[string]int{},
				exact:     u.ofSystem,
				copied:    !u.ofSystem && !path.IsAbs(u.from),
				first:     r,
			}
			found.all = append(found.all, g)
			found.byPath[g.path] = g
			if g.copied {
				r.todo(u.at, "copy %s to %s on each director, where an agent runs programs, without privileges", u.from, scriptsDir)
			}
		}
		g.add(r, one)
		g.assumesRoot = g.assumesRoot || u.user == "" && !u.asRoot

		// An earlier line may have given this command another user.
		isRoot := one.user == "root" && g.calls[g.positions[commandKey(one.arguments)]].user == "root"
		if isRoot && u.isHook {
			g.rootHook, g.exact = true, true
		} else if isRoot {
			g.rootCheck = true
		}
	}
}

func (g *grant) add(to *remarks, one call) {
	key := commandKey(one.arguments)
	switch i, exists := g.positions[key]; {
	case !exists:
		g.positions[key] = len(g.calls)
		g.calls = append(g.calls, one)
		g.exact = g.exact || one.user != g.calls[0].user
	case g.calls[i].user != one.user:
		to.differ(one.by, "an agent runs a command as only one user: as %s, as in %s", g.calls[i].user, g.calls[i].by.near(one.by))
	}
}

// assumedRoot explains what only init --keepalived can see.
const assumedRoot = "if the director has the user keepalived_script, keepalived runs it as that user"

// todo returns the instructions for editing agent.hcl.
func (g *grant) todo() string {
	first := g.calls[0]
	where := cmp.Or(joinNames(g.onlyOn), "each director")
	todo := fmt.Sprintf("allow it to run there: program %q { user = %q } in agent.hcl on %s", g.path, first.user, where)
	switch {
	case g.exact && len(g.calls) > 1:
		todo = fmt.Sprintf("allow it: program %q in agent.hcl on %s, with an allow block for each of its %d commands", g.path, where, len(g.calls))
	case g.exact:
		arguments := first.by.traced.masked(append([]string{g.path}, first.arguments...))[1:]
		todo = fmt.Sprintf("allow it: program %q in agent.hcl on %s, with user = %q and arguments = %s", g.path, where, first.user, render(listOf(arguments)))
	}
	if g.rootHook {
		todo += "; host_environment = true runs the hook outside the agent's sandbox"
	}
	if g.assumesRoot {
		todo += "; " + assumedRoot
	}
	if home := g.home(); home != "" {
		todo += "; " + hiddenHome(home)
	}
	return todo
}

// home returns the directory of the program or its arguments that the agent's service does not see, or "".
func (g *grant) home() string {
	hasOtherUser := slices.ContainsFunc(g.calls, func(c call) bool { return c.user != "root" })
	isSandboxed := g.rootCheck || hasOtherUser

	for _, dir := range []string{"/root", "/home", "/run/user"} {
		inside := func(name string) bool { return strings.HasPrefix(name, dir+"/") }
		passesFileInside := func(c call) bool { return slices.ContainsFunc(c.arguments, inside) }
		argumentInside := isSandboxed && g.exact && slices.ContainsFunc(g.calls, passesFileInside)
		if inside(g.path) || argumentInside {
			return dir
		}
	}
	return ""
}

// hiddenHome returns the advice for a program in a home directory. The agent inspects a program as its own user, so
// ProtectHome=read-only does not help in /root and /run/user, whose permissions exclude other users.
func hiddenHome(dir string) string {
	advice := "the agent's service cannot access " + dir + ": move the program to /etc or /usr"
	if dir == "/home" {
		advice += ", or give its directories mode 0755 and set ProtectHome=read-only with systemctl edit lvs-agent"
	}
	return advice
}

// programsFile returns the lines for agent.hcl, or "".
func programsFile(all []*grant, files []string) string {
	if len(all)+len(files) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString("# What agents need to run the programs that keepalived runs. Add it to /etc/lvs-agent/agent.hcl on each director.\n")
	if slices.ContainsFunc(all, func(g *grant) bool { return g.assumesRoot }) {
		b.WriteString("# If a director has the user keepalived_script, that user replaces root where keepalived.conf names none.\n" +
			"# lvs-agent init --keepalived checks this, and adds the right blocks.\n")
	}
	if len(files) > 0 {
		b.WriteString("\n")
		writeFields(&b, object{{"tracked_files", listOf(files)}}, "")
	}
	for _, g := range all {
		b.WriteString("\n")
		if home := g.home(); home != "" {
			wrap(&b, "TODO "+hiddenHome(home))
		}
		if g.onlyOn != nil {
			wrap(&b, "Only for "+joinNames(g.onlyOn)+".")
		}
		g.write(&b)
	}
	return b.String()
}

func (g *grant) write(b *strings.Builder) {
	fields := object{{"user", g.calls[0].user}}
	if g.exact && len(g.calls) == 1 {
		fields.set("arguments", listOf(g.calls[0].arguments))
	}
	if g.rootHook {
		fields.set("host_environment", true)
	}

	b.WriteString("program " + quote(g.path) + " {\n")
	writeFields(b, fields, "  ")
	for _, c := range g.calls {
		if !g.exact || len(g.calls) == 1 {
			break
		}
		allowed := object{{"arguments", listOf(c.arguments)}}
		if c.user != g.calls[0].user {
			allowed.set("user", c.user)
		}
		b.WriteString("  allow {\n")
		writeFields(b, allowed, "    ")
		b.WriteString("  }\n")
	}
	b.WriteString("}\n")
}
