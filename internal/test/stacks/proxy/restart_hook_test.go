package proxy

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// The hook restarts nothing until the pair is set up.
const restartHook = `#!/bin/sh
[ -e /run/takeovers ] || exit 0
echo >>/run/takeovers
systemctl stop haproxy; sleep 1.5; systemctl start haproxy
`

const allowRestartHook = `chmod 755 /usr/local/bin/restart
printf 'program "/usr/local/bin/restart" {\n user = "root"\n}\n' >>/etc/lvs-agent/agent.hcl
systemctl reload lvs-agent`

func TestHookThatRestartsHAProxyCausesOneTakeover(t *testing.T) {
	t.Parallel()
	ctx, stack := t.Context(), HAProxy()
	s := stack.MustDeploy(t)

	if err := s.OnDirectors(func(n *stacks.Node) error {
		return errors.Join(n.WriteFile(ctx, "/usr/local/bin/restart", restartHook), n.Run(ctx, allowRestartHook))
	}); err != nil {
		t.Fatal(err)
	}
	const notify = `notify = { restart = { command = ["/usr/local/bin/restart"], states = ["active"] } }`
	if output, err := s.Apply(ctx, strings.TrimSuffix(stack.Configuration, "}\n")+notify+"\n}\n"); err != nil {
		t.Fatalf("apply: %v\n%s", err, output)
	}
	arm := func(n *stacks.Node) error { return n.Run(ctx, "touch /run/takeovers") }
	if err := errors.Join(s.AwaitAllIsWell(ctx), s.OnDirectors(arm)); err != nil {
		t.Fatal(err)
	}

	move := stacks.PlannedMove("proxy")
	move.Watch = 8 * time.Second
	stack.MustSurvive(t, s, move)
	for i, want := range []string{"0", "1"} {
		if err := s.Directors[i].Run(ctx, `n=$(wc -l </run/takeovers); echo "$n takeovers"; [ "$n" = `+want+" ]"); err != nil {
			t.Error(err)
		}
	}
}
