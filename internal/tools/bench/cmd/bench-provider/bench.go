package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	labdirector "github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// cluster is two directors, and Terraform working directories.
type cluster struct {
	settings
	dir       string
	directors []*director
}

// start starts two directors without any objects.
func (c *cluster) start(ctx context.Context) error {
	for _, name := range []string{"d1", "d2"} {
		d, err := startDirector(ctx, filepath.Join(c.bin, "lvs-agent"), filepath.Join(c.dir, name))
		if err != nil {
			return fmt.Errorf("start the agent %s: %w", name, err)
		}
		c.directors = append(c.directors, d)
	}
	return nil
}

func (c *cluster) stop() error {
	var errs []error
	for _, d := range c.directors {
		errs = append(errs, d.stop())
	}
	return errors.Join(errs...)
}

// requests returns how many requests the directors have had since the last call.
func (c *cluster) requests() (n int64) {
	for _, d := range c.directors {
		n += d.requests.Swap(0)
	}
	return n
}

// providerBlock is a configuration of the directors.
func (c *cluster) providerBlock() string {
	return fmt.Sprintf(`
provider "lvs" {
  directors = {
    d1 = { endpoint = "unix://%s" }
    d2 = { endpoint = "unix://%s" }
  }
}
`, c.directors[0].socket, c.directors[1].socket)
}

// provider returns the path of the provider's program.
func (c *cluster) provider() string { return filepath.Join(c.bin, "terraform-provider-lvs") }

// terraformFor creates a working directory with this configuration on the client of a pair in network namespaces.
func (c *cluster) terraformFor(pair *fixture.Pair, configuration string) (*labdirector.Terraform, error) {
	source, err := os.MkdirTemp(c.dir, "tf-")
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(source, "main.tf"), []byte(configuration), 0o600); err != nil {
		return nil, err
	}
	return labdirector.DevelopTerraform(pair.Client, c.terraform, c.provider(), source, pair.SharedDir, pair.TerraformVariables())
}

// workspace is a Terraform working directory.
type workspace struct {
	program, dir string
	env          []string
}

// workspace creates a working directory with this configuration. The providers are those of bin.
func (c *cluster) workspace(name, configuration string) (workspace, error) {
	w := workspace{program: c.terraform, dir: filepath.Join(c.dir, name)}
	settings := fmt.Sprintf(`disable_checkpoint = true
provider_installation {
  dev_overrides {
    "lvs-director/lvs"   = %[1]q
    "lvs-director/empty" = %[1]q
  }
}
`, c.bin)
	main := fmt.Sprintf("terraform {\n  required_providers {\n    %[1]s = {\n      source = \"lvs-director/%[1]s\"\n "+
		"   }\n  }\n}\n%[2]s", name, configuration)
	err := os.MkdirAll(w.dir, 0o755)
	for file, text := range map[string]string{"main.tf": main, "cli.tfrc": settings} {
		if err == nil {
			err = os.WriteFile(filepath.Join(w.dir, file), []byte(text), 0o600)
		}
	}
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "TF_") && !strings.HasPrefix(variable, "LVS_") {
			w.env = append(w.env, variable)
		}
	}
	w.env = append(w.env, "TF_CLI_CONFIG_FILE="+filepath.Join(w.dir, "cli.tfrc"), "TF_IN_AUTOMATION=1", "TF_INPUT=0",
		"CHECKPOINT_DISABLE=1")
	return w, err
}

// cost is the wall time of a command, and the CPU time of the command and its providers.
type cost struct{ passed, processor time.Duration }

// run runs terraform, and returns its cost.
func (w workspace) run(ctx context.Context, arguments ...string) (cost, error) {
	cmd := exec.CommandContext(ctx, w.program, append(arguments, "-no-color")...)
	cmd.Dir, cmd.Env = w.dir, w.env
	start := time.Now()
	output, err := cmd.CombinedOutput()
	c := cost{passed: time.Since(start)}
	if err != nil {
		return c, failureOf(arguments, string(output), err)
	}
	c.processor = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return c, nil
}

// failureOf returns the error of a terraform command with the end of its output.
func failureOf(arguments []string, output string, err error) error {
	return fmt.Errorf("terraform %s: %w\n%s", strings.Join(arguments, " "), err, output[max(0, len(output)-2000):])
}

func (w workspace) apply(ctx context.Context) (cost, error) {
	return w.run(ctx, "apply", "-auto-approve")
}

func (w workspace) destroy(ctx context.Context) (cost, error) {
	return w.run(ctx, "destroy", "-auto-approve")
}

// plan runs a plan that must find no changes.
func (w workspace) plan(ctx context.Context) (cost, error) {
	return w.run(ctx, "plan", "-detailed-exitcode")
}

// costs are those of a command that was run several times.
type costs []cost

// add adds the costs of a command to a report, and of a peer's if there are any. It compares CPU time, which is less
// sensitive to host load than wall time.
func add(r *bench.Report, what string, ours, empty costs, passed, processor bench.Bound) {
	r.Add(what, bench.Seconds, passed, bench.Ours(ours.passed()...), bench.Peer(emptyProvider, empty.passed()...))
	r.Add("  processor time", bench.Seconds, processor, bench.Ours(ours.processor()...), bench.Peer(emptyProvider, empty.processor()...))
}

const emptyProvider = "a provider that does nothing"

func (c costs) passed() (all []float64) {
	for _, one := range c {
		all = append(all, one.passed.Seconds())
	}
	return all
}

func (c costs) processor() (all []float64) {
	for _, one := range c {
		all = append(all, one.processor.Seconds())
	}
	return all
}
