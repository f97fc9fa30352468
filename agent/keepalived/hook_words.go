package keepalived

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// hookWord returns a parser that converts a notify script to the named hook.
func hookWord(name string, style spec.HookStyle, states ...spec.InstanceState) func(*instance, *statement) {
	return func(v *instance, s *statement) {
		hook, run := readHook(v, s, style)
		if run == nil {
			return
		}
		for _, state := range states {
			hook.States = append(hook.States, string(state))
		}

		if v.Notify == nil {
			v.Notify = map[string]spec.Hook{}
		}
		if _, twice := v.Notify[name]; twice {
			v.todo(s, "keepalived ignores a second script for the same event")
			return
		}
		v.Notify[name] = hook
		v.use(*run)
	}
}

// longestHook is the timeout of a converted hook, because keepalived has none.
const longestHook = spec.Duration(spec.MaxHookTimeout)

// readHook reads the program of a notify script, or returns nil.
func readHook(to remarkTarget, s *statement, style spec.HookStyle) (spec.Hook, *use) {
	hook := spec.DefaultHook()
	hook.Style, hook.Timeout = style, longestHook

	words := s.arguments()
	if len(words) == 0 {
		to.list().todo(s, "it has no value: keepalived ignores it")
		return hook, nil
	}

	line := words[0]
	p := programOf(line)
	if p.process.Process != "" {
		p.shell = line
	}
	p.report(to, s)

	if p.shell != "" {
		to.list().differ(s, "omitted: %s, and name that in a hook", needsShell)
		return hook, nil
	}
	if len(p.command) == 0 {
		to.list().todo(s, "it names no program: keepalived ignores it")
		return hook, nil
	}

	hook.Command = p.command
	to.list().note(s, "it is killed after %s, the longest hook timeout, or after %s when the agent stops; keepalived sets no limit",
		short(longestHook), short(spec.Duration(spec.HookStopGrace)))
	return hook, &use{program: p, at: s, isHook: true, user: userOf(to, s, words[1:])}
}
