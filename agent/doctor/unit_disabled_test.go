package doctor

import (
	"context"
	"strings"
	"testing"
)

func TestUnitThatDoesNotStartAtBoot(t *testing.T) {
	t.Parallel()
	for shown, want := range map[string]string{
		"MainPID=7\nUnitFileState=disabled\n":        "systemctl enable lvs-agent",
		"UnitFileState=enabled-runtime\nMainPID=7\n": "systemctl enable lvs-agent",
		"MainPID=7\nUnitFileState=masked\n":          "systemctl unmask lvs-agent\nsystemctl enable lvs-agent",
		"MainPID=7\nUnitFileState=enabled\n":         "",
		"MainPID=7\nUnitFileState=generated\n":       "",
		"MainPID=8\nUnitFileState=disabled\n":        "", // the unit runs a container engine
	} {
		d := &Director{Run: func(context.Context, string, ...string) ([]byte, error) { return []byte(shown), nil }}
		found, err := d.checkUnitFile(t.Context(), 7)

		var commands string
		for _, w := range found {
			_, commands, _ = strings.Cut(w.Fix, "\n")
		}
		if err != nil || commands != want {
			t.Errorf("%q: %v, %v, want %q", shown, found, err, want)
		}
	}
}
