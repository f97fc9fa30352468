package config

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var (
	// tableRow is a line of the guide: setting, default, values, and how a change takes effect.
	tableRow = regexp.MustCompile("(?m)^\\| `([a-z_.]+)` \\| (.+?) \\| (.+?) \\| ([a-z]+) \\|")
	inCode   = regexp.MustCompile("`([^`]+)`")
)

// The guide lists exactly the settings of agent.hcl. Each code span in its table is a default or a valid value.
func TestConfigGuideIsAccurate(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../templates/guides/agent-file.md.tmpl")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, row := range tableRow.FindAllStringSubmatch(string(page), -1) {
		name, standard, values, change := row[1], row[2], row[3], row[4]
		names = append(names, name)
		for _, value := range inCode.FindAllStringSubmatch(standard, -1) {
			if changed := withSetting(t, name, value[1]).Changed(withSetting(t, "", "")); changed != nil {
				t.Errorf("%s: %s is not the default", name, value[1])
			}
		}
		for _, value := range inCode.FindAllStringSubmatch(values, -1) {
			withSetting(t, name, value[1])
		}
		want := "upgrade"
		if Reloadable(name) || strings.HasPrefix(name, "program.allow.") && Reloadable("program.allow") {
			want = "reload"
		} else if TakesRestart(name) {
			want = "restart"
		}
		if change != want {
			t.Errorf("%s: a change takes a %s, and not a %s", name, want, change)
		}
	}
	slices.Sort(names)
	all := append(settings(reflect.TypeFor[file](), ""), settings(reflect.TypeFor[programSettings](), "program.")...)
	slices.Sort(all)
	if diff := cmp.Diff(all, names); diff != "" {
		t.Errorf("settings (-file +guide):\n%s", diff)
	}
}

// The packaged example is valid when uncommented, and its values are the defaults unless marked "such as".
func TestPackagedExampleIsAccurate(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../packaging/agent.hcl")
	if err != nil {
		t.Fatal(err)
	}
	example, err := Parse("agent.hcl", regexp.MustCompile("(?m)^#([^ ]|  )").ReplaceAll(text, []byte("$1")))
	if err != nil {
		t.Fatal(err)
	}
	defaults, err := Parse("agent.hcl", nil)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"name", "tls.cert_file", "tls.key_file", "tls.client_ca_file", "auth.token_file", "auth.clients",
		"scripts.user", "program.user", "program.capabilities", "program.arguments", "program.allow", "program.host_environment",
		"metrics.listen", "partners.endpoints"}
	if diff := cmp.Diff(want, example.Changed(defaults)); diff != "" {
		t.Errorf("settings that are not the defaults (-want +got):\n%s", diff)
	}
}

// withSetting parses a file with one setting, plus the TLS block that some settings require.
func withSetting(t *testing.T, name, value string) Config {
	t.Helper()
	text := "tls {\n cert_file = \"c\"\n key_file = \"k\"\n client_ca_file = \"a\"\n}\n"
	if block, key, inBlock := strings.Cut(name, "."); inBlock {
		if block == "program" {
			block += ` "/etc/keepalived/notify.sh"`
		}
		text += fmt.Sprintf("%s {\n %s = %s\n}", block, key, value)
	} else if name != "" {
		text += name + " = " + value
	}
	c, err := Parse("agent.hcl", []byte(text))
	if err != nil {
		t.Errorf("%s: %v", name, err)
	}
	return c
}

// settings returns the setting names of an HCL struct. Nested settings are named block.setting.
func settings(of reflect.Type, block string) (names []string) {
	for f := range of.Fields() {
		name, kind, _ := strings.Cut(f.Tag.Get("hcl"), ",")
		switch {
		case name == "":
		case kind == "block":
			names = append(names, settings(f.Type.Elem(), block+name+".")...)
		default:
			names = append(names, block+name)
		}
	}
	slices.Sort(names)
	return names
}
