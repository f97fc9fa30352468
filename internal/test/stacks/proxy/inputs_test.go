package proxy

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const secret = "a-secret-of-more-than-thirty-two-bytes"

// With retry, the VIP counts as served only after the hook has succeeded, for which it needs its secret.
const commonInputs = `
  unicast_addresses    = { d1 = %q, d2 = %q }
  additional_addresses = ["192.0.2.101/24", "2001:db8::101/64"]
  auth_key             = %[3]q
  auth_key_id          = 1
  preempt              = false
  notify_secrets       = { claim = %[3]q }
  notify = {
    claim = { command = ["/etc/lvs-agent/scripts/claim"], states = ["active"], retry = true, secret = { value_wo_version = 1 } }
  }
}
`

func TestCommonInputsAreAddedToARunningPair(t *testing.T) {
	testmark.Full(t, "TestCommonInputsOfModulesReachTheInstance")
	t.Parallel()
	ctx, stack := t.Context(), HAProxy()
	s := stack.MustDeploy(t)
	d1, d2 := s.Directors[0], s.Directors[1]

	err := s.OnDirectors(func(n *stacks.Node) error {
		const hook = "/etc/lvs-agent/scripts/claim"
		return errors.Join(
			n.WriteFile(ctx, hook, "#!/bin/sh\ntest \"$LVS_SECRET\" = "+secret+"\n"),
			n.Run(ctx, "chmod 755 "+hook),
			n.Run(ctx, fmt.Sprintf("ip address add 2001:db8::%s/64 dev eth0 nodad", n.Address)))
	})
	if err != nil {
		t.Fatal(err)
	}

	output, err := s.Apply(ctx, strings.TrimSuffix(stack.Configuration, "}\n")+fmt.Sprintf(commonInputs, d1.Address, d2.Address, secret))
	if err != nil || len(director.Warnings(output)) > 0 {
		t.Fatalf("apply: %v\n%s", err, output)
	}
	if err := s.AwaitAllIsWell(ctx); err != nil {
		t.Fatal(err)
	}

	if plan, err := s.Terraform.Run(ctx, "plan", "-detailed-exitcode"); err != nil || len(director.Warnings(plan)) > 0 {
		t.Errorf("second plan: %v\n%s", err, plan)
	}
	if state, err := s.Terraform.Run(ctx, "show", "-json"); err != nil || strings.Contains(state, secret) {
		t.Errorf("the state is unreadable or has a secret: %v\n%s", err, state)
	}

	stack.MustSurvive(t, s, stacks.Crash("haproxy.service"))
	for _, address := range []string{"192.0.2.101/24", "2001:db8::101/64"} {
		if err := lab.Await(ctx, func() error { return d2.Run(ctx, "ip address | grep -F "+address) }); err != nil {
			t.Errorf("%s did not move to d2: %v", address, err)
		}
	}
}
