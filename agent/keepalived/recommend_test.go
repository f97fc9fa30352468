package keepalived

import (
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

func TestRecommendedSamplesAreValidAndWaitForTheAgents(t *testing.T) {
	t.Parallel()
	yielding := 0
	for name, inputs := range samples(t) {
		result, err := ConvertRecommended(inputs)
		if err != nil {
			t.Fatal(err)
		}
		if _, problems := hclsyntax.ParseConfig([]byte(result.Main+result.Variables), name, hcl.InitialPos); problems.HasErrors() {
			t.Error(problems)
		}

		for line := range strings.Lines(result.Main) {
			if !strings.HasPrefix(line, "  yield_on") {
				continue
			}
			yielding++
			if !strings.Contains(line, "var.migrating ? null") {
				t.Errorf("%s: this applies alongside keepalived: %s", name, line)
			}
		}
	}
	if yielding == 0 {
		t.Error("no sample gets yield_on")
	}
}

func TestStaticNetworkIsFound(t *testing.T) {
	t.Parallel()
	for static, want := range map[string]bool{"": false, "static_routes {\n10.0.0.0/8 via 192.0.2.1\n}\n": true} {
		x, err := expect([]Input{{File: "keepalived.conf"}}, [][]byte{[]byte(static + instanceOf("web", 51, ""))}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if x.HasStaticNetwork() != want {
			t.Errorf("%q: want %t", static, want)
		}
	}
}

func TestRecommendedAddsNoMulticastSync(t *testing.T) {
	t.Parallel()
	services := 0
	for name, inputs := range samples(t) {
		result, err := ConvertRecommended(inputs)
		if err != nil {
			t.Fatal(err)
		}

		services += strings.Count(result.Main, `resource "lvs_virtual_server"`)
		if strings.Contains(result.Main, "connection_sync = var.migrating") || strings.Contains(result.Main, "  recommended ") {
			t.Errorf("%s: the default provides sync:\n%s", name, result.Main)
		}
	}
	if services == 0 {
		t.Error("no sample has a virtual server")
	}
}
