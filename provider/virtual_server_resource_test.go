package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestServiceWithForeignServersIsNotDestroyed(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	service := `
resource "lvs_virtual_server" "test" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
}`
	const key = "web/192.0.2.99:80"
	runSteps(t,
		resource.TestStep{Config: block + service},
		resource.TestStep{
			PreConfig:   func() { directors["d2"].change(spec.KindRealServer, key, spec.RealServer{Weight: 1}) },
			Config:      block,
			ExpectError: errorWith(`On d2: virtual server "web" has real servers: delete 192.0.2.99:80 first`),
		},
		// It is gone from d1, and still in the state: the next destroy finishes on d2.
		resource.TestStep{
			PreConfig: func() { directors["d2"].change(spec.KindRealServer, key, nil) },
			Config:    block,
		},
	)
	for name, d := range directors {
		if n := len(d.store.Desired().VirtualServers); n != 0 {
			t.Errorf("%d services are left on %s", n, name)
		}
	}
}

func TestServiceOnATakenAddressIsAWarningAtPlanAndAnErrorAtApply(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	directors["d2"].change(spec.KindVirtualServer, "other", spec.VirtualServer{
		Address: addressOf("192.0.2.100"), Port: 80, Protocol: spec.TCP, Scheduler: "rr", ForwardingMethod: spec.NAT,
	})
	w := quickWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
	plan := w.must(t, "plan")
	for _, want := range []string{"Warning: Virtual Server Conflicts With Another Object",
		`is served by virtual server "other"`, "unless it changes that object first"} {
		if !strings.Contains(strings.Join(strings.Fields(strings.ReplaceAll(plan, "│", " ")), " "), want) {
			t.Errorf("the plan does not say %q:\n%s", want, plan)
		}
	}
	output, exitCode := w.terraform(t, "apply", "-auto-approve")
	if exitCode == 0 || !strings.Contains(output, "Unable to Create Virtual Server") {
		t.Errorf("apply ended with %d:\n%s", exitCode, output)
	}
	if n := len(directors["d1"].store.Desired().VirtualServers); n != 0 {
		t.Error("it was made on d1 all the same")
	}
}

// A real server is planned after its service. A plan that moves both to another port has nothing to warn of, and one that
// moves only the service would fail at apply.
func TestServersAreHeldAgainstTheServiceAsItIsPlanned(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := quickWorkspace(t, "", "")
	config := func(servicePort, serverPort int) string {
		return providerBlock(directors) + fmt.Sprintf(`
terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = %d
  forwarding_method = "dr"
}
resource "lvs_real_server" "web" {
  virtual_server = lvs_virtual_server.web.name
  address        = "192.0.2.21"
  port           = %d
}`, servicePort, serverPort)
	}
	w.write(t, "main.tf", config(80, 80))
	w.must(t, "apply", "-auto-approve")
	w.write(t, "main.tf", config(8080, 8080))
	if plan := w.must(t, "plan"); strings.Contains(plan, "Conflicts With Another Object") {
		t.Errorf("the plan warns:\n%s", plan)
	}
	w.write(t, "main.tf", config(8080, 80))
	if plan, status := w.terraform(t, "plan"); status != 1 || !errorWith(`forwarding_method "dr" keeps the port: use the service's port 8080`).MatchString(plan) {
		t.Errorf("the plan ended with %d:\n%s", status, plan)
	}
}

func TestHealthCheckIsSetAndRemoved(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	bare := goodService[:strings.Index(goodService, "  health_check")] + "}"
	tcp := strings.Replace(bare, "\n}", "\n  health_check = { tcp = {} }\n}", 1)
	damped := strings.Replace(bare, "\n}", "\n  health_check = { tcp = {}, flap_damping = true, only_when_active "+
		"= true }\n}", 1)
	http := strings.Replace(bare, "\n}", "\n  health_check = { http = { body = \"\", headers = {} } }\n}", 1)
	var steps []resource.TestStep
	for _, config := range []string{tcp, damped, bare, http, tcp} {
		steps = append(steps, resource.TestStep{Config: block + config})
	}
	runSteps(t, steps...)
}

func TestDirectorRemovedFromTheProviderIsAWarning(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := quickWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
	w.must(t, "apply", "-auto-approve")
	gone := directors["d2"]
	delete(directors, "d2")
	w.override(t, providerBlock(directors))
	plan := strings.Join(strings.Fields(strings.ReplaceAll(w.must(t, "plan"), "│", " ")), " ")
	if want := `The provider no longer has director d2, so virtual server "web" stays in service there`; !strings.Contains(plan, want) {
		t.Errorf("the plan does not say %q:\n%s", want, plan)
	}
	w.must(t, "apply", "-auto-approve")
	if output := w.must(t, "plan"); !strings.Contains(output, "No changes.") {
		t.Errorf("the plan after it says:\n%s", output)
	}
	if len(gone.store.Desired().VirtualServers) != 1 {
		t.Error("it did not stay on d2")
	}
}

const explainsRecommended = "Resources Get the Recommended Settings"

// bareServiceWith returns a virtual server with one more line.
func bareServiceWith(line string) string {
	return fmt.Sprintf(`
resource "lvs_virtual_server" "test" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  %s
}`, line)
}

func TestRecommendedIsSetChangedAndImported(t *testing.T) {
	t.Parallel()
	const address = "lvs_virtual_server.test"
	directors := newDirectors(t, "d1", "d2")
	applied := func(line string, want bool) resource.TestStep {
		return resource.TestStep{
			Config: providerBlock(directors) + bareServiceWith(line),
			PostApplyFunc: func() {
				for name, d := range directors {
					if got := d.store.Desired().VirtualServers["web"].Recommended; got != want {
						t.Errorf("with %q, %s has recommended = %t", line, name, got)
					}
				}
			},
		}
	}
	imported := resource.TestStep{
		ResourceName: address, ImportState: true, ImportStateId: "web",
		ImportStateVerify: true, ImportStateVerifyIdentifierAttribute: "name",
	}

	runSteps(t, applied("", true), imported, applied("recommended = false", false), imported, applied("recommended = true", true))
}
