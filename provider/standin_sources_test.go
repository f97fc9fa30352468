package provider

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/tfcore"
)

// The configurations before and after an edit. local.source is "1".
var (
	beforeSource = toys(
		`same: name = "same"; value = 1`,
		`different: name = "different"; value = 0`,
		`replaced: name = "replaced1"`,
		`instances: for_each = { x = 1, y = 1 }; name = each.key; value = each.value`,
		`dependent: name = "dependent"; depends_on = [@same]`,
		`independent: name = "independent"`,
		`removed: name = "removed"`,
		`hidden: name = "hidden"; value = 1`,
	)
	withSource = toys(
		`same: name = "same"; value = local.source`,
		`different: name = "different"; value = local.source`,
		`replaced: name = "replaced${local.source}"`,
		`instances: for_each = { x = local.source, z = 1 }; name = each.key; value = each.value`,
		`dependent: name = "dependent"; value = 1; depends_on = [@same]`,
		`independent: name = "independent"; value = 1`,
		`hidden: name = "hidden"; value = `+unknownOne,
	)
)

// unknownOne is how the model-based test hides a value from the plan.
const unknownOne = `[null, "1"][timestamp() == "" ? 0 : 1]`

// sourceCalls has the calls that a provider gets until a slow source responds, and in the whole command.
type sourceCalls struct{ Early, All []string }

// Terraform or OpenTofu reads a real remote state, and the stand-in a tfcore.Source.
func TestStandInWaitsForSourcesLikeTerraform(t *testing.T) {
	forksTerraform(t)
	t.Parallel()
	for name, deferred := range map[string]bool{"planned late": false, "unknown until the apply": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var simulated sourceCalls
			synctest.Test(t, func(t *testing.T) { simulated = readSourceOnStandIn(t, deferred) })

			if diff := cmp.Diff(readSourceOnTerraform(t, deferred, len(simulated.Early)), simulated); diff != "" {
				t.Errorf("calls (-Terraform +tfcore):\n%s", diff)
			}
		})
	}
}

func readSourceOnStandIn(t *testing.T, deferred bool) (calls sourceCalls) {
	var p *toyProvider
	w := tfcore.NewWorkspace(tfcore.Config{Provider: func(int) (tfprotov6.ProviderServer, func()) { return p, func() {} }})
	apply := func(config string) {
		p = newPromptToyProvider(t)
		plan, err := w.Plan(t.Context(), config)
		if err == nil {
			_, err = w.Apply(t.Context(), plan)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	apply(beforeSource)

	value := `"1"`
	if deferred {
		value = unknownOne
	}
	w.SetSources(tfcore.Source{User: "local.source", Deferred: deferred, Read: func(context.Context) {
		synctest.Wait()
		calls.Early = p.publicCalls()
	}})
	apply(withSource + "locals { source = " + value + " }")

	calls.All = p.publicCalls()
	return calls
}

func readSourceOnTerraform(t *testing.T, deferred bool, expectedEarly int) sourceCalls {
	w := workspace{dir: t.TempDir()}
	apply := func(p *toyProvider, config string) {
		w.write(t, "main.tf", config)
		if output, exitCode := w.attached(t, p, "apply", "-auto-approve"); exitCode != 0 {
			t.Fatal(output)
		}
	}
	apply(newPromptToyProvider(t), beforeSource)

	p := newPromptToyProvider(t)
	early := sync.OnceValue(func() []string { return p.awaitCalls(expectedEarly) })
	backend := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) {
		early()
		fmt.Fprint(response, `{"version": 4, "serial": 1, "outputs": {"one": {"type": "string", "value": "1"}}}`)
	}))
	defer backend.Close()

	dependency := ""
	if deferred {
		dependency = "terraform_data.hosts"
	}
	apply(p, withSource+fmt.Sprintf(`
resource "terraform_data" "hosts" {}
data "terraform_remote_state" "slow" {
  backend    = "http"
  config     = { address = %q }
  depends_on = [%s]
}
locals { source = data.terraform_remote_state.slow.outputs.one }
`, backend.URL, dependency))

	return sourceCalls{early(), p.publicCalls()}
}

// newPromptToyProvider returns a provider that holds no operation.
func newPromptToyProvider(t *testing.T) *toyProvider {
	p := &toyProvider{operations: make(chan toyOperation)}
	t.Cleanup(func() { close(p.operations) })
	go func() {
		for o := range p.operations {
			close(o.release)
		}
	}()
	return p
}

// publicCalls returns the sorted calls without their private data, in which the versions of Terraform differ.
func (p *toyProvider) publicCalls() (calls []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, call := range p.calls {
		public, _, _ := strings.Cut(call, " with ")
		calls = append(calls, public)
	}
	slices.Sort(calls)
	return calls
}

// awaitCalls waits long for the expected number of calls, and briefly for any others.
func (p *toyProvider) awaitCalls(expected int) []string {
	for deadline := time.Now().Add(20 * time.Second); len(p.publicCalls()) < expected && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
	}
	time.Sleep(200 * time.Millisecond)
	return p.publicCalls()
}
