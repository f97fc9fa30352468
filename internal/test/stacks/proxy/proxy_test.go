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
	stack.MustSurvive(t, stack.MustDeploy(t), stacks.Freeze("nginx.service"))
}
