package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/statecheck"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const hookOfAProgram = `notify = { old = { command = ["/etc/lvs-agent/scripts/notify", "web"], style = "keepalived" } }`

// serviceWith is a virtual server with more attributes.
func serviceWith(more string) string {
	return strings.Replace(servedPair, "forwarding_method", more+"\n  forwarding_method", 1)
}

func TestHooksAreSetChangedAndImported(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	describe := func(v spec.VRRPInstance) string {
		text, err := spec.Encode(v.Notify)
		if err != nil {
			t.Error(err)
		}
		return string(text)
	}
	const program = `{"old":{"command":["/etc/lvs-agent/scripts/notify","web"],"style":"keepalived","timeout":"10s"}}`
	const server = `{"pager":{"style":"event","webhook":{"url":"https://hooks.example.com/lvs"},"states":["active","fault"],"timeout":"3s"}}`
	webhook := `notify = { pager = { webhook = { url = "https://hooks.example.com/lvs" }, states = ["fault", "active"], timeout = "3s" } }`
	with := func(more string) string { return twoMemberInstance(directors, virtualAddressLine+more, "", "") }
	runSteps(t,
		resource.TestStep{Config: with(hookOfAProgram),
			PostApplyFunc: checkStored(t, directors, describe, program, program)},
		importStep(),
		resource.TestStep{Config: with(webhook), PostApplyFunc: checkStored(t, directors, describe, server, server)},
		importStep(),
		resource.TestStep{Config: with("notify = {}")},
		resource.TestStep{Config: with(""), PostApplyFunc: checkStored(t, directors, describe, "{}", "{}")},
	)
}

func TestWebhookSecretReachesDirectorsAndNoStateOrPlan(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	with := func(secret string, version int, seconds string) string {
		return providerBlock(directors) +
			serviceWith(
				fmt.Sprintf(
					`notify = { pager = { webhook = { url = "https://hooks.example.com/lvs", secret_wo = %q, secret_wo_version = %d } } }
  drain_timeout = "%ss"`, secret, version, seconds))
	}
	holds := func(want string) func() {
		return func() {
			for name, d := range directors {
				if got := string(d.store.Desired().VirtualServers["web"].Notify["pager"].Webhook.Secret); got != want {
					t.Errorf("%s has the secret %q, want %q", name, got, want)
				}
			}
		}
	}
	const first, second = "a s3cret of twenty-four bytes", "another s3cret of as many bytes"
	runSteps(t,
		resource.TestStep{Config: with(first, 1, "1"),
			ConfigStateChecks: []statecheck.StateCheck{expectNotInState{"s3cret"}}},
		resource.TestStep{PreConfig: holds(first), Config: with(first, 1, "1"), ConfigPlanChecks: noChanges()},
		// A change of another attribute keeps the secret.
		resource.TestStep{Config: with(first, 1, "2")},
		resource.TestStep{PreConfig: holds(first), Config: with(second, 1, "2"), ConfigPlanChecks: noChanges()},
		resource.TestStep{Config: with(second, 2, "2"),
			ConfigStateChecks: []statecheck.StateCheck{expectNotInState{"s3cret"}}},
		resource.TestStep{PreConfig: holds(second), Config: with(second, 2, "2"), ConfigPlanChecks: noChanges()},
		resource.TestStep{
			ResourceName: "lvs_virtual_server.test", ImportState: true, ImportStateId: "web", ImportStateVerify: true,
			ImportStateVerifyIdentifierAttribute: "name",
		},
	)
}

func TestInvalidHooksAreErrorsAtTheirAttribute(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ more, want string }{
		"nothing to do": {`notify = { a = {} }`, `notify["a"]: a hook needs a command or a webhook`},
		"style of a service": {hookOfAProgram,
			`notify["old"].style: keepalived passes arguments only to the scripts of VRRP instances`},
		"state of others": {`notify = { a = { command = ["/s/a"], states = ["active"] } }`,
			`notify["a"].states: "active" is not supported: use one of up, down, healthy, unhealthy`},
		"a secret too short": {`notify = { a = { webhook = { url = "https://a", secret_wo = "short" } } }`,
			`notify["a"].webhook.secret_wo: it has 5 bytes: use at least 24`},
		"a URL that is none": {`notify = { a = { webhook = { url = "a" } } }`,
			`notify["a"].webhook.url: this is not an HTTP or HTTPS URL`},
		"a path that is none": {`notify = { a = { command = ["a"] } }`,
			`notify["a"].command[0]: "a" is not an absolute path`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			config := providerBlock(directors) + serviceWith(test.more)
			wantRejection(t, config, test.want)
		})
	}
}

// Unknown values are not errors.
func TestHookMayComeFromAnotherResource(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	config := `
resource "terraform_data" "late" {
  input = { url = "https://hooks.example.com", command = ["/s/a"], states = ["fault"], group = "all" }
}
` + twoMemberInstance(directors, virtualAddressLine+`
  sync_group = terraform_data.late.output.group
  notify = {
    a = { webhook = { url = terraform_data.late.output.url }, states = terraform_data.late.output.states }
    b = { command = terraform_data.late.output.command, style = "keepalived_group" }
  }`, "", "")
	runSteps(t, resource.TestStep{Config: config})
}
