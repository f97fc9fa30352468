package provider

import (
	"strings"
	"testing"
)

func TestPlansSerially(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		arguments, variable string
		want                bool
	}{
		{"", "", false},
		{"plan", "", false},
		{"plan -parallelism=1", "", true},
		{"-chdir=site apply --parallelism 1", "", true},
		{"plan -parallelism=10", "", false},
		{"plan -parallelism", "", false},
		{"plan -var parallelism=1", "", false},
		{"plan -destroy -parallelism=1", "", false},
		{"destroy -parallelism=1", "", false},
		{"", "TF_CLI_ARGS", true},
		{"-chdir=site plan", "TF_CLI_ARGS_plan", true},
		{"apply", "TF_CLI_ARGS_plan", false},
		{"plan -parallelism=2", "TF_CLI_ARGS", false},
	} {
		lookupEnv := func(name string) (string, bool) {
			if name != test.variable {
				return "", false
			}
			return "-no-color -parallelism=1", true
		}
		if got := plansSerially(strings.Fields(test.arguments), lookupEnv); got != test.want {
			t.Errorf("%q with %s: %t, want %t", test.arguments, test.variable, got, test.want)
		}
	}
}
