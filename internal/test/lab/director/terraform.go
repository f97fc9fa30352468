package director

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// Terraform is a Terraform working directory on a host. It uses the provider built from this repository, and ignores the
// user's CLI configuration.
type Terraform struct {
	host   *lab.Host
	binary string
	dir    string
	env    []string
}

// providerVersion is what the built provider is installed as.
const providerVersion = "0.0.1"

var registries = []string{"registry.terraform.io", "registry.opentofu.org"}

// InstallTerraform copies a configuration, and its sibling "modules" directory if there is one, into dir, and installs the
// provider. The binary is terraform or tofu. Variables become TF_VAR_….
func InstallTerraform(h *lab.Host, binary, provider, configuration, dir string,
	variables map[string]string,
) (*Terraform, error) {
	mirror := filepath.Join(dir, "mirror")
	for _, registry := range registries {
		directory := filepath.Join(mirror, registry, "lvs-director", "lvs", providerVersion, runtime.GOOS+"_"+
			runtime.GOARCH)
		if err := os.MkdirAll(directory, 0o755); err != nil {
			return nil, fmt.Errorf("install the provider: %w", err)
		}
		if err := os.Symlink(provider, filepath.Join(directory, "terraform-provider-lvs_v"+providerVersion)); err != nil {
			return nil, fmt.Errorf("install the provider: %w", err)
		}
	}
	return newTerraform(h, binary, configuration, dir, fmt.Sprintf("filesystem_mirror {\n    path = %q\n  }", mirror),
		variables)
}

// DevelopTerraform is InstallTerraform with a provider under development (dev_overrides). It needs no init, only a get
// for modules, and Terraform reads the provider once instead of three times, which matters in a guest.
func DevelopTerraform(h *lab.Host, binary, provider, configuration, dir string,
	variables map[string]string,
) (*Terraform, error) {
	return newTerraform(h, binary, configuration, dir,
		fmt.Sprintf("dev_overrides {\n    \"lvs-director/lvs\" = %q\n  }", filepath.Dir(provider)), variables)
}

// newTerraform creates the working directory. installation specifies where Terraform finds the provider.
func newTerraform(h *lab.Host, binary, configuration, dir, installation string,
	variables map[string]string,
) (*Terraform, error) {
	t := &Terraform{host: h, binary: binary, dir: filepath.Join(dir, "configuration")}
	if err := os.CopyFS(t.dir, os.DirFS(configuration)); err != nil {
		return nil, fmt.Errorf("copy %s: %w", configuration, err)
	}
	modules := filepath.Join(filepath.Dir(configuration), "modules")
	if err := os.CopyFS(filepath.Join(dir, "modules"), os.DirFS(modules)); err != nil &&
		!errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("copy %s: %w", modules, err)
	}
	settings := filepath.Join(dir, "cli.tfrc")
	text := fmt.Sprintf("disable_checkpoint = true\nprovider_installation {\n  %s\n}\n", installation)
	if err := os.WriteFile(settings, []byte(text), 0o600); err != nil {
		return nil, fmt.Errorf("install the provider: %w", err)
	}
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "TF_") && !strings.HasPrefix(variable, "LVS_") {
			t.env = append(t.env, variable)
		}
	}
	t.env = append(t.env, "TF_CLI_CONFIG_FILE="+settings, "TF_IN_AUTOMATION=1", "TF_INPUT=0", "CHECKPOINT_DISABLE=1")
	if testing.Testing() { // to save CPU time; benchmarks and demos keep the defaults
		t.env = append(t.env, "GOGC=400", "TF_DISABLE_PLUGIN_TLS=1")
	}
	for name, value := range variables {
		t.env = append(t.env, "TF_VAR_"+name+"="+value)
	}
	return t, nil
}

// TLSProvider returns the directory with the binary of hashicorp/tls in the repository at root.
func TLSProvider(root string) (string, error) {
	found, _ := filepath.Glob(filepath.Join(root, "bin/tools/providers/*/hashicorp/tls/*", runtime.GOOS+"_"+runtime.GOARCH))
	if len(found) == 0 {
		return "", errors.New("the hashicorp/tls provider is missing: run make lab-tools")
	}
	return filepath.Abs(found[0])
}

// AddTLSProvider adds hashicorp/tls to the mirror of InstallTerraform.
func (t *Terraform) AddTLSProvider(root string) error {
	dir, err := TLSProvider(root)
	if err != nil {
		return err
	}
	version := filepath.Dir(dir)
	for _, registry := range registries {
		err = errors.Join(err, os.CopyFS(filepath.Join(t.dir, "../mirror", registry, "hashicorp/tls", filepath.Base(version)), os.DirFS(version)))
	}
	return err
}

// Dir returns the working directory, which holds the configuration and the state.
func (t *Terraform) Dir() string { return t.dir }

// Setenv sets an environment variable, such as the provider's LVS_TOKEN.
func (t *Terraform) Setenv(name, value string) { t.env = append(t.env, name+"="+value) }

// Run runs a command, such as apply, and returns what it printed. A plan with -detailed-exitcode that
// has changes is an *exec.ExitError with exit status 2.
func (t *Terraform) Run(ctx context.Context, arguments ...string) (output string, err error) {
	var text lab.LogBuffer
	err = t.Stream(ctx, &text, arguments...)
	return text.String(), err
}

// Stream is Run with the output while the command runs.
func (t *Terraform) Stream(ctx context.Context, output io.Writer, arguments ...string) error {
	argv := append(append([]string{t.binary}, arguments...), "-no-color")
	return t.host.RunClient(ctx, t.dir, t.env, output, argv...)
}

// HasChanges runs a plan and reports whether anything would change.
func (t *Terraform) HasChanges(ctx context.Context) (changes bool, plan string, err error) {
	plan, err = t.Run(ctx, "plan", "-detailed-exitcode")
	if exit, ok := errors.AsType[interface {
		error
		ExitCode() int
	}](err); ok && exit.ExitCode() == 2 {
		return true, plan, nil
	}
	return false, plan, err
}
