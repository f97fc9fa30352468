package invocation

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDestroyIsRecognized(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		arguments string
		env       map[string]string
		want      bool
	}{
		{"", nil, false},
		{"plan", nil, false},
		{"plan -out destroy", nil, false},
		{"-chdir=destroy apply", nil, false},
		{"destroy -auto-approve", nil, true},
		{"-chdir=site destroy", nil, true},
		{"plan -destroy -out=plan", nil, true},
		{"apply --destroy=true", nil, true},
		{"apply -destroy=false", nil, false},
		{"plan", map[string]string{"TF_CLI_ARGS": "-no-color -destroy"}, true},
		{"plan", map[string]string{"TF_CLI_ARGS_plan": "-destroy"}, true},
		{"apply", map[string]string{"TF_CLI_ARGS_plan": "-destroy"}, false},
		{"plan -destroy=false", map[string]string{"TF_CLI_ARGS_plan": "-destroy"}, false},
	} {
		if got := destroys(strings.Fields(c.arguments), func(name string) string { return c.env[name] }); got != c.want {
			t.Errorf("%q with %v destroys: %t, want %t", c.arguments, c.env, got, c.want)
		}
	}
}

func TestMinimalRefreshIsRecognized(t *testing.T) {
	for options, want := range map[string]bool{"": false, "-refresh=false": false, "-minimal-refresh": true, "-minimal-refresh=false": false} {
		t.Setenv("TF_CLI_ARGS", options)
		if got := Parent().RefreshesMinimally; got != want {
			t.Errorf("%q refreshes minimally: %t, want %t", options, got, want)
		}
	}
}

func TestProgramWithoutBuildInformationIsRecognizedByItsRealName(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]Program{"tofu": OpenTofu, "terraform_1.11.4": Terraform, "sh": UnknownProgram} {
		executable, link := filepath.Join(t.TempDir(), name), filepath.Join(t.TempDir(), "terraform")
		if err := errors.Join(os.WriteFile(executable, nil, 0o600), os.Symlink(executable, link)); err != nil {
			t.Fatal(err)
		}
		if got := programOf(link); got != want {
			t.Errorf("a link to %s is program %d, want %d", name, got, want)
		}
	}
}
