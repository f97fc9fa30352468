package keepalived

import (
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

func TestRecommendedSamplesAreValid(t *testing.T) {
	t.Parallel()
	for name, inputs := range samples(t) {
		result, err := ConvertRecommended(inputs)
		if err != nil {
			t.Fatal(err)
		}
		if _, problems := hclsyntax.ParseConfig([]byte(result.Main+result.Variables), name, hcl.InitialPos); problems.HasErrors() {
			t.Error(problems)
		}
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
