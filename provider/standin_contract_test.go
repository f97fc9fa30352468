package provider

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/tfcore"
)

// toys expands lines such as `a: name = "a1"; early` to resources. @b refers to the resource b.
func toys(lines ...string) (config string) {
	expand := strings.NewReplacer(";", "\n", "@", "lvs_toy.", "early", createFirst)
	for _, line := range lines {
		label, body, _ := strings.Cut(line, ":")
		config += fmt.Sprintf("resource \"lvs_toy\" %q {\n%s\n}\n", label, expand.Replace(body))
	}
	return config
}

// Both must make the same calls, report the same errors, and allow the same operations at the same time.
func TestStandInBehavesLikeTerraform(t *testing.T) {
	requireTerraform(t, 15) // which the stand-in models; 1.11 plans a destroy with the private data from before the refresh
	t.Parallel()
	for name, configs := range map[string][]string{
		"destroy first": {
			toys(`a: name = "a1"`, `b: name = "b1"; value = @a.id`, `c: name = "c-${@b.name}"`, `d: name = "d"; depends_on = [@c]`),
			toys(`a: name = "a2"`, `b: name = "b2"; value = @a.id`, `c: name = "c-${@b.name}"`, `d: name = "d"; value = 1; depends_on = [@c]`),
			toys(`a: name = "a2"; value = 1`, `c: name = "c-b2"; value = 1`, `e: name = "e"; depends_on = [@a]`),
		},
		"create first": {
			toys(`a: name = "a1"`, `b: name = "b-${@a.name}"; early`, `c: name = "c"; value = @b.id`),
			toys(`a: name = "a2"`, `b: name = "b-${@a.name}"; early`, `c: name = "c"; value = @b.id`),
			toys(`a: name = "a2"; value = 1`, `c: name = "c"`),
			"",
		},
		"instances": {
			toys(`a: name = "a"`, `b: for_each = { x = @a.id, y = 1 }; name = each.key; value = each.value`,
				`c: count = 2; name = "c${count.index}"; depends_on = [@a]; early`),
			toys(`a: name = "a"; value = 1`, `b: for_each = { x = 1, z = @a.id }; name = each.key; value = each.value`,
				`c: count = 1; name = "c${count.index + 1}"; depends_on = [@a]; early`),
			toys(`a: name = "a"; value = 1`, `b: for_each = { x = "x2", w = "w" }; name = each.value; depends_on = [@a]`),
		},
		"through an unchanged resource": {
			toys(`a: name = "a"`, `b: name = "b"; value = @a.name`, `c: name = "c"; depends_on = [@b]`),
			toys(`a: name = "a"; value = 1`, `b: name = "b"; value = @a.name`, `c: name = "c"; value = 1; depends_on = [@b]`),
		},
		"tainted and deposed": {
			toys(`a: name = "a"; value = "fail halfway"`, `b: name = "b"; value = @a.id`, `c: name = "c1"; early`, `d: name = "d1"; early`),
			toys(`a: name = "a"`, `c: name = "c2"; value = "fail halfway"; early`, `d: name = "d2"; value = "fail"; early`),
			toys(`a: name = "a"; value = "fail"`, `c: name = "c3"; early`, `d: name = "d1"; early`),
			"",
		},
		"faulty provider": {
			toys(`a: name = "a"; value = "change in the plan"`),
			toys(`a: name = "a"; value = "change in the apply"`, `b: name = "b"; value = "change the plan"`),
			toys(`a: name = "a"`),
		},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "create first" {
				testmark.Long(t)
			}
			t.Parallel()
			var simulated []toyApply
			synctest.Test(t, func(t *testing.T) { simulated = applyOnStandIn(t.Context(), configs) })
			w := workspace{dir: t.TempDir()}
			for i, config := range configs {
				w.write(t, "main.tf", config)
				if diff := cmp.Diff(applyOnTerraform(t, w, simulated[i].Waves), simulated[i]); diff != "" {
					t.Fatalf("apply %d (-Terraform +tfcore):\n%s", i+1, diff)
				}
			}
		})
	}
}

// toyApply is the outcome of terraform apply.
type toyApply struct {
	Calls, Errors []string
	// Waves groups the operations that run at the same time if all take equally long.
	Waves [][]string
}

func newToyApply(p *toyProvider, output string, waves [][]string) toyApply {
	errs := regexp.MustCompile("Error: .*").FindAllString(output, -1)
	return toyApply{slices.Sorted(slices.Values(p.calls)), slices.Sorted(slices.Values(errs)), waves}
}

func applyOnStandIn(ctx context.Context, configs []string) (all []toyApply) {
	var p *toyProvider
	w := tfcore.NewWorkspace(tfcore.Config{Provider: func(int) (tfprotov6.ProviderServer, func()) { return p, func() {} }})
	for _, config := range configs {
		p = &toyProvider{operations: make(chan toyOperation)}
		var output string
		waves := p.runInWaves(nil, func() {
			plan, err := w.Plan(ctx, config)
			if err == nil {
				output, _ = w.Apply(ctx, plan)
			}
			output = plan.Output + output
		})
		all = append(all, newToyApply(p, output, waves))
	}
	return all
}

func applyOnTerraform(t *testing.T, w workspace, expected [][]string) toyApply {
	p := &toyProvider{operations: make(chan toyOperation)}
	var output string
	waves := p.runInWaves(expected, func() { output, _ = w.attached(t, p, "apply", "-auto-approve") })
	return newToyApply(p, output, waves)
}

// runInWaves holds operations until no more arrive, then releases them together. It waits much longer while a wave is
// smaller than expected, so that a slow host does not split it.
func (p *toyProvider) runInWaves(expected [][]string, apply func()) (waves [][]string) {
	go func() {
		defer close(p.operations)
		apply()
	}()
	var held []toyOperation
	for {
		timeout := 100 * time.Millisecond
		if len(waves) < len(expected) && len(held) < len(expected[len(waves)]) {
			timeout = 20 * time.Second
		}
		select {
		case o, running := <-p.operations:
			if !running {
				return waves
			}
			held = append(held, o)
		case <-time.After(timeout):
			var wave []string
			for _, o := range held {
				wave = append(wave, o.name)
				close(o.release)
			}
			if held = nil; wave != nil {
				waves = append(waves, slices.Sorted(slices.Values(wave)))
			}
		}
	}
}
