package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// terraformVersion is the output of `terraform version`. TestMain sets it.
var terraformVersion string

// requireTerraform skips a test unless it runs with Terraform 1.minor or later. OpenTofu does not qualify.
func requireTerraform(t *testing.T, minor int) {
	t.Helper()
	var product string
	var haveMajor, haveMinor int
	if _, err := fmt.Sscanf(strings.TrimSpace(terraformVersion), "%s v%d.%d", &product, &haveMajor, &haveMinor); err != nil {
		t.Fatalf("parse the version %q: %v", terraformVersion, err)
	}
	if product != "Terraform" || haveMajor == 1 && haveMinor < minor {
		testmark.Unavailable(t, fmt.Sprintf("Terraform 1.%d", minor))
	}
}

// newRootModule returns a workspace whose main.tf configures the provider with the given block.
func newRootModule(t *testing.T, block string) workspace {
	t.Helper()
	w := terraformWorkspace(t, "", "")
	w.write(t, "main.tf", block+`
terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}
`)
	return w
}

// mustPrint runs a command that has to succeed and print the text.
func (w workspace) mustPrint(t *testing.T, text string, arguments ...string) {
	t.Helper()
	if output := w.must(t, arguments...); !strings.Contains(output, text) {
		t.Fatalf("terraform %v did not print %q:\n%s", arguments, text, output)
	}
}
