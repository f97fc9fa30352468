package provider

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// The output of lvs-agent convert is valid, and can be planned. Each sample is a module, so that one plan has them all.
func TestConvertedConfigurationsArePlanned(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	files, err := filepath.Glob("../agent/keepalived/testdata/*.tf")
	if err != nil || len(files) == 0 {
		t.Fatalf("no converted configurations: %v", err)
	}
	w := terraformWorkspace(t, "", "")
	variables := regexp.MustCompile(`(?m)^variable "(\w+)"`)
	names := regexp.MustCompile(`(\w+) = \\"https://`)
	var calls strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		module := strings.TrimSuffix(filepath.Base(file), ".tf")
		if err := os.Mkdir(filepath.Join(w.dir, module), 0o700); err != nil {
			t.Fatal(err)
		}
		w.write(t, filepath.Join(module, "main.tf"), string(text))
		var directors []string
		for _, match := range names.FindAllStringSubmatch(string(text), -1) {
			directors = append(directors, match[1])
		}
		fmt.Fprintf(&calls, "module %q {\n  source = \"./%s\"\n  endpoints = {\n", module, module)
		for name, d := range newDirectors(t, directors...) {
			fmt.Fprintf(&calls, "    %s = %q\n", name, d.url)
		}
		calls.WriteString("  }\n")
		for _, match := range variables.FindAllStringSubmatch(string(text), -1) {
			switch name := match[1]; {
			case strings.HasSuffix(name, "unicast_address"):
				fmt.Fprintf(&calls, "  %s = \"192.0.2.250\"\n", name)
			case strings.HasSuffix(name, "auth_pass"):
				fmt.Fprintf(&calls, "  %s = \"secret\"\n", name)
			}
		}
		calls.WriteString("}\n")
	}
	w.write(t, "main.tf", calls.String())
	w.must(t, "get")
	w.must(t, "validate")
	if plan := w.must(t, "plan"); !strings.Contains(plan, "module.databases.lvs_real_server.mysql_d2 will be created") {
		t.Errorf("a real server is missing in the plan:\n%s", plan)
	}
}
