package config

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Changing every setting catches a new one that Changed does not compare.
func TestChangedNamesEverySetting(t *testing.T) {
	t.Parallel()
	base, err := Parse("agent.hcl", []byte(whole))
	if err != nil {
		t.Fatal(err)
	}
	if got := base.Changed(base); got != nil {
		t.Errorf("nothing has changed, and it names %v", got)
	}
	other := Config{Name: "other", OnStop: OnStopRelease, ResyncInterval: 1, StartupHold: 1, AddressLifetime: 1, TLS: &TLS{MinimumVersion: TLS12}, Auth: &Auth{Clients: map[string]string{"a": ScopeRead}}, Partners: Partners{Endpoints: map[string]string{"d2": "https://d2"}, UseProxy: true}}
	other.Scripts.AllowInline = !base.Scripts.AllowInline
	var want []string
	block := ""
	for line := range strings.Lines(whole + "address_lifetime = 1\ntls {\n minimum_version = 1\n}\nauth {\n clients = 1\n}\npartners {\n endpoints = 1\n use_proxy = 1\n}\nprogram {\n allow = 1\n host_environment = 1\n}\n") {
		if opens := regexp.MustCompile(`^(\w+) .*\{`).FindStringSubmatch(line); opens != nil {
			block = opens[1] + "."
		}
		for _, setting := range regexp.MustCompile(`(\w+)\s+= `).FindAllStringSubmatch(line, -1) {
			want = append(want, block+setting[1])
		}
		if strings.Contains(line, "}") {
			block = ""
		}
	}
	got := base.Changed(other)
	slices.Sort(want)
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("named (-want +got):\n%s", diff)
	}
	// Add a new field to the configuration above and to Changed. Dev is no setting.
	if n := reflect.TypeFor[Config]().NumField() - 1; n != 20 {
		t.Errorf("a configuration has %d fields, of which 20 are compared", n)
	}
	for _, name := range got {
		if Reloadable(name) && TakesRestart(name) {
			t.Errorf("%s is both", name)
		}
	}
}
