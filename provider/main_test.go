package provider

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
)

// programs is the directory of the programs that the tests build.
var programs string

// registry is the default registry host of the Terraform under test.
var registry = "registry.terraform.io"

// isOpenTofu reports whether the binary under test is OpenTofu.
var isOpenTofu bool

// TestMain finds Terraform (TF_ACC_TERRAFORM_PATH, TERRAFORM, else the PATH). It removes the developer's own CLI
// configuration and variables from the environment.
func TestMain(m *testing.M) {
	os.Exit(func() int {
		terraform := os.Getenv("TF_ACC_TERRAFORM_PATH")
		for _, name := range []string{os.Getenv("TERRAFORM"), "terraform", "tofu"} {
			if path, err := exec.LookPath(name); err == nil && terraform == "" {
				terraform = path
			}
		}
		for _, entry := range os.Environ() {
			name, _, _ := strings.Cut(entry, "=")
			if strings.HasPrefix(name, "TF_") || strings.HasPrefix(name, "LVS_") {
				_ = os.Unsetenv(name) // unsetting a name from the environment cannot fail
			}
		}
		dir, err := os.MkdirTemp("", "provider-test")
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		defer func() { _ = os.RemoveAll(dir) }()
		programs = filepath.Join(dir, "programs")
		// Providers come from an empty directory: the tests bring their own, and no registry is contacted.
		settings := filepath.Join(dir, "terraformrc")
		if err := os.WriteFile(settings, fmt.Appendf(nil,
			"provider_installation {\n  filesystem_mirror {\n    path = %q\n  }\n}\n", dir), 0o600); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		if err := QuietLogs(); err != nil { // as main does
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		// Terraform runs for a short time thousands of times, so collecting garbage is wasted work. This saves a
		// quarter of the processor time.
		variables := map[string]string{"TF_CLI_CONFIG_FILE": settings, "CHECKPOINT_DISABLE": "1", "GOGC": "400",
			"TF_DISABLE_PLUGIN_TLS": "1"}
		if terraform != "" {
			output, err := exec.CommandContext(context.Background(), terraform, "version").Output()
			if err != nil {
				fmt.Fprintln(os.Stderr, terraform, "version:", err)
				return 1
			}
			terraformVersion = string(output)
			if isOpenTofu = strings.HasPrefix(terraformVersion, "OpenTofu"); isOpenTofu {
				registry = "registry.opentofu.org"
			}
			variables["TF_ACC"], variables["TF_ACC_TERRAFORM_PATH"] = "1", terraform
			variables["TF_ACC_PROVIDER_HOST"] = registry
		}
		for name, value := range variables {
			if err := os.Setenv(name, value); err != nil {
				fmt.Fprintln(os.Stderr, err)
				return 1
			}
		}
		return m.Run()
	}())
}

func withDefaults(*lvsProvider) {}

// factory returns a function that starts a provider for real Terraform.
func factory(tune func(*lvsProvider)) func() (tfprotov6.ProviderServer, error) {
	return func() (tfprotov6.ProviderServer, error) {
		p := newStandalone("test")
		tune(p)
		return newServer(p)
	}
}
