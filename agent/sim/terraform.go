package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/tfcore"
	"github.com/lvs-director/terraform-provider-lvs/provider"
)

// terraform implements model.Terraform with the real provider.
type terraform struct {
	world     *world
	workspace *tfcore.Workspace
	// checkout has the state as of the last Write, so that a reader can copy it during an apply.
	checkout *tfcore.Workspace
	env      map[string]string
	hcl      string
	saved    *tfcore.Plan
	// run, if set, replaces the unique run ID of a command.
	run string
}

func (w *world) Terraform(as model.Credential) (model.Terraform, error) {
	switch as {
	case model.Admin:
		return w.admin, nil
	case model.Reader:
		return w.newTerraform(as, w.admin.checkout), nil
	}
	return w.newTerraform(as, nil), nil
}

// newTerraform returns a working directory with a copy of a state, or with an empty one. All have the same path, as they
// do on the runners of a pipeline.
func (w *world) newTerraform(as model.Credential, state *tfcore.Workspace) *terraform {
	t, created := &terraform{world: w}, time.Now().UnixNano()
	t.env = map[string]string{"LVS_TOKEN": string(as), "LVS_DIRECTORS": t.Directors()}
	c := tfcore.Config{
		Parallelism: w.layout.Parallelism,
		Pause:       func(address string) time.Duration { return w.jitter([]byte(address), 40*time.Millisecond) },
		Provider: func(run int) (tfprotov6.ProviderServer, func()) {
			server, exit, err := provider.NewServer("simulated", provider.Host{
				Dial: w.streams.Dialer(operator), Env: maps.Clone(t.env), Workspace: "main",
				Run: cmp.Or(t.run, fmt.Sprintf("%s-%d-%d", as, created, run)),
			})
			if err != nil {
				panic(err)
			}
			return server, exit
		},
	}
	if t.workspace = tfcore.NewWorkspace(c); state != nil {
		t.workspace = state.Fork(c)
	}
	return t
}

func (t *terraform) Checkout() (model.Terraform, error) {
	return t.world.newTerraform(model.Credential(t.env["LVS_TOKEN"]), t.checkout), nil
}

func (t *terraform) Directors() string {
	var all []string
	for _, d := range t.world.directors {
		all = append(all, d.name+"=http://"+d.api().String())
	}
	return strings.Join(all, ",")
}

func (t *terraform) Setenv(name, value string) { t.env[name] = value }

var fileCall = regexp.MustCompile(`\bfile\("([\w.-]+)"\)`)

func (t *terraform) Write(hcl string, sources ...edit.Source) (err error) {
	t.workspace.SetSources(slowSources(sources)...)
	t.checkout = t.workspace.Fork(tfcore.Config{})
	t.hcl = fileCall.ReplaceAllStringFunc(hcl, func(call string) string {
		content, failure := os.ReadFile(filepath.Join(t.world.dir, fileCall.FindStringSubmatch(call)[1]))
		err = errors.Join(err, failure)
		return strconv.Quote(string(content))
	})
	return err
}

func slowSources(sources []edit.Source) (all []tfcore.Source) {
	for _, s := range sources {
		read := func(ctx context.Context) {
			select {
			case <-time.After(s.Takes):
			case <-ctx.Done():
			}
		}
		all = append(all, tfcore.Source{User: s.User(), Deferred: s.Kind == edit.Unknown, Read: read})
	}
	return all
}

func (t *terraform) SavePlan(ctx context.Context) (r model.Result) {
	t.saved, r.Err = t.workspace.Plan(ctx, t.hcl)
	r.Output = t.saved.Output
	return r
}

func (t *terraform) HasChanges(ctx context.Context) (bool, model.Result) {
	r := t.SavePlan(ctx)
	return !t.saved.Empty(), r
}

func (t *terraform) Apply(ctx context.Context, saved bool, onChange func()) (r model.Result) {
	apply := t.workspace.ApplySaved
	if !saved {
		if r, apply = t.SavePlan(ctx), t.workspace.Apply; r.Err != nil {
			return r
		}
	}
	onChange()
	output, err := apply(ctx, t.saved)
	return model.Result{Output: r.Output + output, Err: err}
}

func (t *terraform) ApplyInContainer(ctx context.Context, onChange func()) model.Result {
	t.run = "container"
	defer func() { t.run = "" }()

	return t.Apply(ctx, true, onChange)
}
