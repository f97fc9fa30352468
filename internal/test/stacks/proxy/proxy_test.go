package proxy

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

func TestVIPLeavesCrashedHAProxy(t *testing.T) {
	t.Parallel()
	stack := HAProxy()
	s := stack.MustDeploy(t)
	stack.MustSurvive(t, s, stacks.Crash("haproxy.service"))

	t.Run("hooks with host_environment", func(t *testing.T) { testHostEnvironment(t, stack, s, s.Directors[1]) })
}

func TestVIPLeavesFrozenNginx(t *testing.T) {
	t.Parallel()
	stack := Nginx()
	s := stack.MustDeploy(t)
	t.Run("alarms", func(t *testing.T) { testAlarms(t, s) })
	stack.MustSurvive(t, s, stacks.Freeze("nginx.service"))
}
