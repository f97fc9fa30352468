package view

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestCommandOfAFixIsOneLineOnANarrowScreen(t *testing.T) {
	t.Parallel()
	const command = "lvs-agent drain --cluster --undo web 192.0.2.21:80"
	warnings := spec.Warnings{{Object: spec.KindVirtualServer.Named("web"), Message: "it is drained", Fix: spec.FixByRunning("run", command)}}
	var out strings.Builder
	screen := Screen{Writer: &out, columns: 30}
	printServing(screen, &spec.Serving{Problems: warnings})
	screen.table(warningTable(&spec.VirtualServerKind.KindInfo, warnings))
	if strings.Count(out.String(), "run:\n    "+command+"\n") != 2 {
		t.Errorf("printed:\n%s", &out)
	}
	if got := warnings[0].String(); got != "it is drained: run "+command {
		t.Errorf("the form for logs is %q", got)
	}
}
