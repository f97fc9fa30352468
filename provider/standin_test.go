package provider

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	tfjson "github.com/hashicorp/terraform-json"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/tfcore"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/invocation"
)

// standIn runs Terraform commands on tfcore, in this process. It prints diagnostics but renders no plan. An unknown
// command or option fails the test.
type standIn struct {
	*tfcore.Workspace
	saved map[string]*tfcore.Plan
	// dir and env are the working directory and the environment of the current command.
	dir string
	env map[string]string
	// pause is the planPause of the current command.
	pause time.Duration
	// command is what the provider sees of the current command, or nil for the parent of this process.
	command *invocation.Command
}

// standInAllowed is false in the runs that are about the real program: `make test-all` and `make testacc-tofu`.
func standInAllowed() bool { return !needsRealTerraform && !isOpenTofu }

// needsRealTerraform is read before TestMain clears the environment.
var needsRealTerraform = os.Getenv("LVS_REAL_TERRAFORM") != ""

// forksTerraform marks a test as long, unless all tests of this run fork Terraform.
func forksTerraform(t *testing.T) {
	t.Helper()
	if standInAllowed() {
		testmark.Long(t)
	}
}

// quickWorkspace is newWorkspace for a test that does not depend on Terraform's own output or files.
func quickWorkspace(t *testing.T, example, block string) workspace {
	t.Helper()
	if !standInAllowed() {
		return terraformWorkspace(t, example, block)
	}
	return inProcess(t, example, block)
}

// inProcess is quickWorkspace, but never uses real Terraform.
func inProcess(t *testing.T, example, block string) workspace {
	t.Helper()
	w := newWorkspace(t, "", example, block)
	w.standIn = newStandIn(t, withDefaults)
	return w
}

func newStandIn(t *testing.T, tune func(*lvsProvider)) *standIn {
	s := &standIn{saved: map[string]*tfcore.Plan{}}
	s.Workspace = tfcore.NewWorkspace(tfcore.Config{Provider: func(run int) (tfprotov6.ProviderServer, func()) {
		p, exit := newHosted("test", Host{Env: s.env, Workspace: s.dir, Run: strconv.Itoa(run)})
		p.planPause = s.pause
		if s.command != nil {
			p.command = func() invocation.Command { return *s.command }
		}
		tune(p)
		server, err := newServer(p)
		if err != nil {
			t.Fatal(err)
		}
		return sharedSchema{server}, exit
	}})
	return s
}

// sharedSchema builds and validates the provider's schema once for all tests.
type sharedSchema struct{ tfprotov6.ProviderServer }

func (sharedSchema) GetProviderSchema(context.Context, *tfprotov6.GetProviderSchemaRequest) (*tfprotov6.GetProviderSchemaResponse, error) {
	return providerSchema()
}

var providerSchema = sync.OnceValues(func() (*tfprotov6.GetProviderSchemaResponse, error) {
	server, err := newServer(New("test")())
	if err != nil {
		return nil, err
	}
	return server.GetProviderSchema(context.Background(), &tfprotov6.GetProviderSchemaRequest{})
})

// commandLine is a parsed Terraform command.
type commandLine struct {
	*flag.FlagSet
	out                                             string
	replace                                         []string
	parallelism                                     int
	destroy, refresh, refreshOnly, detailedExitCode bool
	minimalRefresh                                  bool
}

func parseCommand(t *testing.T, arguments []string) *commandLine {
	t.Helper()
	c := &commandLine{FlagSet: flag.NewFlagSet(arguments[0], flag.ContinueOnError)}
	c.StringVar(&c.out, "out", "", "")
	c.Func("replace", "", func(address string) error { c.replace = append(c.replace, address); return nil })
	c.IntVar(&c.parallelism, "parallelism", 10, "")
	c.BoolVar(&c.destroy, "destroy", c.Name() == "destroy", "")
	c.BoolVar(&c.refresh, "refresh", true, "")
	c.BoolVar(&c.refreshOnly, "refresh-only", false, "")
	c.BoolVar(&c.minimalRefresh, "minimal-refresh", false, "")
	c.BoolVar(&c.detailedExitCode, "detailed-exitcode", false, "")
	c.Bool("auto-approve", false, "")
	c.Bool("json", false, "")
	if err := c.Parse(arguments[1:]); err != nil || !c.refresh && !c.destroy {
		t.Fatalf("%q needs real Terraform", arguments)
	}
	return c
}

func (s *standIn) run(t *testing.T, w workspace, arguments []string) (output string, exitCode int) {
	t.Helper()
	c, config := parseCommand(t, arguments), w.module(t)
	s.SetParallelism(c.parallelism)
	s.dir, s.env, s.pause = w.dir, map[string]string{}, w.pause
	s.command = nil
	if c.minimalRefresh {
		s.command = &invocation.Command{Destroys: c.destroy, RefreshesMinimally: true}
	}
	for _, entry := range w.env {
		name, value, _ := strings.Cut(entry, "=")
		s.env[name] = value
	}
	var err error
	switch ctx := t.Context(); {
	case c.Name() == "validate":
		output, err = s.Validate(ctx, config)
	case c.Name() == "taint":
		err = s.Taint(c.Arg(0))
	case c.Name() == "import":
		output, err = s.Import(ctx, config, c.Arg(0), c.Arg(1))
	case c.Name() == "show":
		output, err = s.show(c.Arg(0))
	case c.Name() == "apply" && c.NArg() == 1:
		output, err = s.ApplySaved(ctx, s.saved[c.Arg(0)])
	case c.Name() == "plan", c.Name() == "apply", c.Name() == "destroy":
		output, err = s.planAndApply(ctx, c, config)
	default:
		err = errors.ErrUnsupported
	}
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		t.Fatalf("%q: %v", arguments, err)
	case err != nil && output == "":
		return err.Error(), 1
	case err != nil:
		return output, 1
	case c.detailedExitCode && !hasNoChanges(output):
		return output, 2
	}
	return output, 0
}

func (s *standIn) planAndApply(ctx context.Context, c *commandLine, config string) (string, error) {
	if output, err := s.Validate(ctx, config); err != nil {
		return output, err
	}
	plan, err := s.plan(ctx, c, config)
	if err != nil {
		return plan.Output, err
	}
	output := plan.Output
	for _, change := range plan.Changes {
		output += fmt.Sprintf("%s: %s\n", change.Address(), change.Action)
	}
	if plan.Empty() && !c.refreshOnly {
		output += "No changes.\n"
	}
	if c.Name() == "plan" {
		s.saved[c.out] = plan
		return output, nil
	}
	applied, err := s.Apply(ctx, plan)
	return output + applied, err
}

func (s *standIn) plan(ctx context.Context, c *commandLine, config string) (*tfcore.Plan, error) {
	switch {
	case c.refreshOnly:
		return s.PlanRefresh(ctx, config)
	case c.minimalRefresh && c.destroy: // it refreshes nothing
	case c.minimalRefresh:
		return s.PlanMinimalRefresh(ctx, config)
	case !c.destroy:
		return s.Plan(ctx, config, c.replace...)
	case c.refresh:
		plan, err := s.PlanRefresh(ctx, config)
		if err == nil {
			_, err = s.Apply(ctx, plan)
		}
		if err != nil {
			return plan, err
		}
	}
	return s.PlanDestroy(ctx, config)
}

// show returns a saved plan, or else the state, in Terraform's JSON format.
func (s *standIn) show(file string) (string, error) {
	if file == "" {
		root := &tfjson.StateModule{}
		for address, v := range s.State() {
			r := &tfjson.StateResource{Address: address, AttributeValues: map[string]any{}}
			for name, attribute := range v.AsValueMap() {
				r.AttributeValues[name] = knownJSON(attribute)
			}
			root.Resources = append(root.Resources, r)
		}
		text, err := json.Marshal(tfjson.State{FormatVersion: "1.0", Values: &tfjson.StateValues{RootModule: root}})
		return string(text), err
	}
	plan := tfjson.Plan{FormatVersion: "1.2"}
	for _, c := range s.saved[file].Changes {
		change := &tfjson.Change{Before: knownJSON(c.Before()), After: knownJSON(c.After()), AfterUnknown: knownJSON(unknownMask(c.After()))}
		for action := range strings.SplitSeq(string(c.Action), ",") {
			change.Actions = append(change.Actions, tfjson.Action(action))
		}
		plan.ResourceChanges = append(plan.ResourceChanges, &tfjson.ResourceChange{Address: c.Address(), Change: change})
	}
	text, err := json.Marshal(plan)
	return string(text), err
}

func knownJSON(v cty.Value) json.Marshaler {
	return ctyjson.SimpleJSONValue{Value: cty.UnknownAsNull(v)}
}

// unknownMask mirrors the objects and maps in a value, with true for what is unknown.
func unknownMask(v cty.Value) cty.Value {
	if !v.IsKnown() || v.IsNull() || !v.Type().IsObjectType() && !v.Type().IsMapType() {
		return cty.BoolVal(!v.IsKnown())
	}
	return cty.ObjectVal(amended(v.AsValueMap(), func(_ string, member *cty.Value) { *member = unknownMask(*member) }))
}

// module returns the text of all configuration files.
func (w workspace) module(t *testing.T) (text string) {
	t.Helper()
	files, err := os.ReadDir(w.dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if filepath.Ext(file.Name()) == ".tf" {
			text += w.content(t, file.Name()) + "\n"
		}
	}
	return text
}
