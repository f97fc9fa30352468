package provider

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"
	"github.com/hashicorp/terraform-json"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6/tf6server"
	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"
	"github.com/hashicorp/terraform-plugin-testing/statecheck"
	"github.com/hashicorp/terraform-plugin-testing/terraform"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/tfcore"
)

// providerFactories has the providers of a test by their names.
type providerFactories = map[string]func() (tfprotov6.ProviderServer, error)

// runCase runs the steps of a test as terraform-plugin-testing does, with a third of its Terraform commands: a plan, its
// apply, and a plan that must have nothing to do. A command costs more than what the provider does in it. Cases that need
// more than that are left to terraform-plugin-testing.
//
// The steps run on tfcore if it supports their configurations. Otherwise they need real Terraform, and the test is long.
func runCase(t *testing.T, tune func(*lvsProvider), steps []resource.TestStep) {
	t.Helper()
	for _, step := range steps {
		if !isPlain(step) {
			forksTerraform(t)
			resource.Test(t, resource.TestCase{ProtoV6ProviderFactories: providerFactories{"lvs": factory(tune)}, Steps: steps})
			return
		}
	}
	needsTerraform := slices.ContainsFunc(steps, func(step resource.TestStep) bool { return tfcore.Check(step.Config) != nil })
	if needsTerraform {
		forksTerraform(t)
	}
	newTestCase(t, tune, needsTerraform).runSteps(t, steps...)
}

func (c *testCase) runSteps(t *testing.T, steps ...resource.TestStep) {
	t.Helper()
	defer c.destroy(t)
	for i, step := range steps {
		if step.PreConfig != nil {
			step.PreConfig()
		}
		var err error
		if step.ImportState {
			err = c.imports(t, step)
		} else {
			err = c.apply(t, step)
		}
		switch {
		case step.ExpectError == nil && err != nil:
			t.Fatalf("step %d of %d: %v", i+1, len(steps), err)
		case step.ExpectError != nil && (err == nil || !step.ExpectError.MatchString(err.Error())):
			t.Fatalf("step %d of %d: error is %v, want one that matches %s", i+1, len(steps), err,
				step.ExpectError)
		}
		if step.PostApplyFunc != nil {
			step.PostApplyFunc()
		}
	}
}

// isPlain reports whether testCase supports all fields of a step.
func isPlain(step resource.TestStep) bool {
	step.PreConfig, step.PostApplyFunc, step.Config, step.ExpectError, step.PlanOnly = nil, nil, "", nil, false
	step.Taint, step.RefreshState, step.ExpectNonEmptyPlan, step.Destroy = nil, false, false, false
	step.ConfigPlanChecks.PreApply, step.ConfigStateChecks, step.Check = nil, nil, nil
	step.ResourceName, step.ImportState, step.ImportStateId, step.ImportStateVerify = "", false, "", false
	step.ImportStateVerifyIdentifierAttribute, step.ImportStateVerifyIgnore = "", nil
	return reflect.DeepEqual(step, resource.TestStep{})
}

// testCase is a directory with a configuration and its state.
type testCase struct {
	workspace
	tune   func(*lvsProvider)
	config string
}

func newTestCase(t *testing.T, tune func(*lvsProvider), needsTerraform bool) *testCase {
	c := &testCase{workspace: workspace{dir: t.TempDir()}, tune: tune}
	if !needsTerraform && standInAllowed() {
		c.standIn = newStandIn(t, tune)
	}
	return c
}

// command runs a Terraform command. An error holds what it has printed.
func (c *testCase) command(t *testing.T, arguments ...string) (output string, err error) {
	t.Helper()
	var status int
	if c.standIn != nil {
		output, status = c.terraform(t, arguments...)
	} else {
		server, err := factory(c.tune)()
		if err != nil {
			t.Fatal(err)
		}
		output, status = c.attached(t, server, arguments...)
	}
	if status != 0 {
		return output, fmt.Errorf("terraform %v ended with %d:\n%s", arguments, status, output)
	}
	return output, nil
}

// attached runs real Terraform with a provider in this process, which saves starting a program.
func (w workspace) attached(t *testing.T, server tfprotov6.ProviderServer, arguments ...string) (output string, exitCode int) {
	t.Helper()
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	reattach, stopped := make(chan *plugin.ReattachConfig), make(chan struct{})
	go func() {
		_ = tf6server.Serve(registry+"/hashicorp/lvs", func() tfprotov6.ProviderServer { return server },
			tf6server.WithDebug(ctx, reattach, stopped), tf6server.WithoutLogStderrOverride(),
			tf6server.WithLoggingSink(t),
			tf6server.WithGoPluginLogger(hclog.New(&hclog.LoggerOptions{Output: io.Discard})))
	}()
	defer func() {
		stop()
		<-stopped
	}()
	at := <-reattach
	process := map[string]any{
		"Protocol": at.Protocol, "ProtocolVersion": at.ProtocolVersion, "Pid": at.Pid, "Test": at.Test,
		"Addr": map[string]string{"Network": at.Addr.Network(), "String": at.Addr.String()},
	}
	providers, err := json.Marshal(map[string]any{registry + "/hashicorp/lvs": process, registry + "/lvs-director/lvs": process})
	if err != nil {
		t.Fatal(err)
	}
	w.env = append(os.Environ(), "TF_REATTACH_PROVIDERS="+string(providers))
	return w.terraform(t, arguments...)
}

// apply plans a configuration, checks the plan, applies it, checks the state, and expects the next plan to be empty.
func (c *testCase) apply(t *testing.T, step resource.TestStep) error {
	t.Helper()
	if !step.RefreshState {
		c.config = step.Config
		c.write(t, "main.tf", step.Config)
		if strings.Contains(step.Config, "provider::") {
			// Terraform infers the provider of a resource from its type, but not that of a function.
			c.write(t, "versions.tf", `terraform {
  required_providers {
    lvs = { source = "hashicorp/lvs" }
  }
}`)
		}
	}
	for _, address := range step.Taint {
		if _, err := c.command(t, "taint", address); err != nil {
			return err
		}
	}
	if step.Destroy {
		_, err := c.command(t, "destroy", "-auto-approve")
		return err
	}
	if step.PlanOnly {
		return c.checkNextPlan(t, step)
	}
	plan := []string{"plan", "-out=plan"}
	if step.RefreshState {
		plan = append(plan, "-refresh-only")
	}
	planned, err := c.command(t, plan...)
	if err != nil {
		return err
	}
	isEmpty := hasNoChanges(planned)
	if checks := step.ConfigPlanChecks.PreApply; len(checks) > 0 {
		var plan tfjson.Plan
		if err := c.show(t, &plan, "plan"); err != nil {
			return err
		}
		for _, check := range checks {
			var response plancheck.CheckPlanResponse
			check.CheckPlan(t.Context(), plancheck.CheckPlanRequest{Plan: &plan}, &response)
			if response.Error != nil {
				return fmt.Errorf("the plan: %w", response.Error)
			}
		}
	}
	if !isEmpty || len(step.ConfigStateChecks) > 0 { // an apply also stores what data sources have read
		if _, err := c.command(t, "apply", "plan"); err != nil {
			return err
		}
	}
	if len(step.ConfigStateChecks) > 0 {
		var state tfjson.State
		state.UseJSONNumber(true) // as the checks of terraform-plugin-testing want it
		if err := c.show(t, &state); err != nil {
			return err
		}
		for _, check := range step.ConfigStateChecks {
			var response statecheck.CheckStateResponse
			check.CheckState(t.Context(), statecheck.CheckStateRequest{State: &state}, &response)
			if response.Error != nil {
				return fmt.Errorf("the state: %w", response.Error)
			}
		}
	}
	if step.Check != nil {
		if err := step.Check(nil); err != nil { // the state has checks of its own
			return err
		}
	}
	if isEmpty && !step.RefreshState && !step.ExpectNonEmptyPlan {
		return nil // the next plan would be the same
	}
	return c.checkNextPlan(t, step)
}

// checkNextPlan expects an empty plan, unless the step expects changes.
func (c *testCase) checkNextPlan(t *testing.T, step resource.TestStep) error {
	t.Helper()
	planned, err := c.command(t, "plan")
	if err != nil {
		return err
	}
	if hasNoChanges(planned) == step.ExpectNonEmptyPlan {
		return fmt.Errorf("the last plan: something to do is %t, want %t:\n%s", !step.ExpectNonEmptyPlan,
			step.ExpectNonEmptyPlan, planned)
	}
	return nil
}

func hasNoChanges(plan string) bool { return strings.Contains(plan, "No changes.") }

// imports imports an object into an empty state, and compares it with the one that the state of this case has.
func (c *testCase) imports(t *testing.T, step resource.TestStep) error {
	t.Helper()
	other := newTestCase(t, c.tune, c.standIn == nil)
	other.config = c.config
	if step.Config != "" {
		other.config = step.Config
	}
	other.write(t, "main.tf", other.config)
	if _, err := other.command(t, "import", step.ResourceName, step.ImportStateId); err != nil ||
		!step.ImportStateVerify {
		return err
	}
	want, err := c.attributes(t, step.ResourceName)
	if err != nil {
		return err
	}
	got, err := other.attributes(t, step.ResourceName)
	if err != nil {
		return err
	}
	for _, ignored := range append(step.ImportStateVerifyIgnore, "timeouts") {
		isIgnored := func(path, _ string) bool { return strings.HasPrefix(path, ignored) }
		maps.DeleteFunc(want, isIgnored)
		maps.DeleteFunc(got, isIgnored)
	}
	if !maps.Equal(want, got) {
		return fmt.Errorf("what was imported is not what was applied:\n%v\n%v", got, want)
	}
	return nil
}

// attributes returns all values of a resource by their paths, like members.d1.priority.
func (c *testCase) attributes(t *testing.T, address string) (map[string]string, error) {
	t.Helper()
	var state tfjson.State
	if err := c.show(t, &state); err != nil {
		return nil, err
	}
	if state.Values != nil {
		for _, r := range state.Values.RootModule.Resources {
			if r.Address == address {
				values := map[string]string{}
				flatten(values, "", r.AttributeValues)
				return values, nil
			}
		}
	}
	return nil, errors.New(address + " is not in the state")
}

func flatten(into map[string]string, path string, value any) {
	switch value := value.(type) {
	case nil:
	case map[string]any:
		for name, v := range value {
			flatten(into, strings.TrimPrefix(path+"."+name, "."), v)
		}
	case []any:
		for i, v := range value {
			flatten(into, fmt.Sprintf("%s.%d", path, i), v)
		}
	default:
		into[path] = fmt.Sprint(value)
	}
}

// show reads the state, or a saved plan.
func (c *testCase) show(t *testing.T, into json.Unmarshaler, file ...string) error {
	t.Helper()
	text, err := c.command(t, append([]string{"show", "-json"}, file...)...)
	if err != nil {
		return err
	}
	return into.UnmarshalJSON([]byte(text))
}

// destroy finishes a case with terraform destroy, which must succeed.
func (c *testCase) destroy(t *testing.T) {
	t.Helper()
	if _, err := os.Stat(filepath.Join(c.dir, "terraform.tfstate")); errors.Is(err, os.ErrNotExist) &&
		(c.standIn == nil || len(c.standIn.State()) == 0) {
		return
	}
	if _, err := c.command(t, "destroy", "-auto-approve", "-refresh=false"); err != nil {
		t.Error(err)
	}
}

// What terraform-plugin-testing reports as a failure fails a step here, too.
func TestStepFailsByItsLastPlan(t *testing.T) {
	t.Parallel()
	d := newDirectors(t, "d1")["d1"]
	script := func(name string) string {
		return fmt.Sprintf("provider \"lvs\" {\n  endpoint = %q\n}\n", d.url) +
			fmt.Sprintf("resource \"lvs_check_script\" %q {\n  name = %q\n  process = \"haproxy\"\n}\n", name, name)
	}
	c := newTestCase(t, withDefaults, false)
	defer c.destroy(t)
	if err := c.apply(t, resource.TestStep{Config: script("a")}); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name string
		resource.TestStep
	}{
		{"plan only, with something to do", resource.TestStep{Config: script("b"), PlanOnly: true}},
		{"refresh that leaves something to do", resource.TestStep{RefreshState: true}},
		{"plan only, with nothing to do", resource.TestStep{Config: script("a"), PlanOnly: true,
			ExpectNonEmptyPlan: true}},
		{"error instead of something to do", resource.TestStep{Config: script("a"), ExpectNonEmptyPlan: true,
			Check: func(*terraform.State) error {
				d.setFault(func(w http.ResponseWriter, _ *http.Request) bool {
					w.WriteHeader(http.StatusForbidden)
					return true
				})
				return nil
			}}},
	} {
		if err := c.apply(t, step.TestStep); err == nil {
			t.Errorf("%s: it passed", step.name)
		}
	}
	d.setFault(nil)
}
