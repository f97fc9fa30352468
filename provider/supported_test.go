package provider

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// The guide names the platforms that releases are built for, and the Terraform version that the examples require.
func TestSupportedVersionsGuideIsAccurate(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../templates/guides/installation.md.tmpl")
	if err != nil {
		t.Fatal(err)
	}
	releases, err := os.ReadFile("../.goreleaser.yml")
	if err != nil {
		t.Fatal(err)
	}
	lines := map[string]bool{}
	builds := regexp.MustCompile(`(?s)- id: (\w+)\n    main:.*?goos: \[(.*?)\]\n    goarch: \[(.*?)\]`)
	for _, build := range builds.FindAllStringSubmatch(string(releases), -1) {
		lines["| "+build[1]+" | "+inCode(build[2])+" on "+strings.ReplaceAll(inCode(build[3]), ", ", " and ")+
			" |"] = true
	}
	if len(lines) != 2 {
		t.Errorf("%d builds were found, and not those of the provider and the agent", len(lines))
	}
	for _, text := range exampleFiles(t) {
		for _, version := range regexp.MustCompile(`required_version = ">= (.+)"`).FindAllStringSubmatch(text, -1) {
			lines["| Terraform | "+version[1]+" or later |"] = true
		}
	}
	makefile, err := os.ReadFile("../internal/tools/make/tools.mk")
	if err != nil {
		t.Fatal(err)
	}
	for variable, tool := range map[string]string{"TERRAFORM": "Terraform", "TOFU": "OpenTofu"} {
		pinned := regexp.MustCompile(variable + `_VERSION +:= (.+)`).FindStringSubmatch(string(makefile))
		if pinned == nil || !strings.Contains(string(page), tool+" "+pinned[1]) {
			t.Errorf("the guide does not name the version of %s that CI uses: %q", tool, pinned)
		}
	}
	for line := range lines {
		if !strings.Contains(string(page), "\n"+line+"\n") {
			t.Errorf("the guide has no line %s", line)
		}
	}
}

// inCode puts each word of a list into backquotes.
func inCode(list string) string { return "`" + strings.ReplaceAll(list, ", ", "`, `") + "`" }
