package ownership

import (
	"strings"
	"testing"
)

func TestDestroyIsRecognizedByItsArguments(t *testing.T) {
	t.Parallel()
	for arguments, want := range map[string]bool{
		"destroy":                          true,
		"-chdir=lb destroy -auto-approve":  true,
		"plan -out=tfplan -destroy":        true,
		"apply -destroy=true":              true,
		"":                                 false,
		"apply -destroy=false":             false,
		"plan -out destroy":                false,
		"-chdir=destroy apply -var=x=true": false,
	} {
		if got := requestsDestroy(strings.Fields(arguments)); got != want {
			t.Errorf("terraform %s is a destroy: %t", arguments, got)
		}
	}
}
