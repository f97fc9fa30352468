package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// installRoot pins a version, as a prerelease requires, and calls installModule.
const installRoot = `
terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs", version = %q }
  }
}
module "service" { source = "./service" }
`

// installModule has no version constraint, like the modules in examples.
const installModule = `
terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}
output "timeout" { value = provider::lvs::active_down_interval(100, "1s", 3) }
`

// checkInstall puts this platform's archive into an empty home directory, as the installation guide describes. Without a
// CLI configuration, Terraform must then initialize and apply a module, and get the provider's schema.
func checkInstall(ctx context.Context, terraform, dist, version string) error {
	dir, err := os.MkdirTemp("", "release")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	name := fmt.Sprintf("%s_%s_%s_%s.zip", project, version, runtime.GOOS, runtime.GOARCH)
	archive, err := os.ReadFile(filepath.Join(dist, name))
	if err != nil {
		return err
	}
	files := map[string][]byte{
		"work/main.tf":         fmt.Appendf(nil, installRoot, version),
		"work/service/main.tf": []byte(installModule),
	}
	for _, registry := range []string{"registry.terraform.io", "registry.opentofu.org"} {
		files[filepath.Join(".terraform.d", "plugins", registry, "lvs-director", "lvs", name)] = archive
	}
	for name, content := range files {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, content, 0o600); err != nil {
			return err
		}
	}
	for _, arguments := range [][]string{{"init", "-no-color"}, {"apply", "-no-color", "-auto-approve"}, {"providers", "schema", "-json"}} {
		command := exec.CommandContext(ctx, terraform, arguments...)
		command.Dir = filepath.Join(dir, "work")
		command.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "CHECKPOINT_DISABLE=1"}
		output, err := command.CombinedOutput()
		if err != nil {
			return fmt.Errorf("%s %s: %w\n%s", terraform, strings.Join(arguments, " "), err, output)
		}
		if arguments[0] == "providers" && !strings.Contains(string(output), "lvs_virtual_server") {
			return fmt.Errorf("%s %s: there is no lvs_virtual_server", terraform, strings.Join(arguments, " "))
		}
	}
	return nil
}
