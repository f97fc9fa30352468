package main

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestDiagnosisDistinguishesAHungAgentFromAHungLab(t *testing.T) {
	testmark.Long(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*stepTimeout)
	defer cancel()
	dir, network := t.TempDir(), lab.Start(t)
	ca, err := lab.NewCA(dir)
	must(err)
	binary, err := filepath.Abs("bin/lvs-agent")
	must(err)
	agent := director.Agent{Binary: binary, Dir: dir, CA: ca, Token: "secret"}
	d, err := newDirector(network, network.Host(t, "router", "192.0.2.1/24"), agent, "d1", inside(11))
	must(err)
	defer func() { must(d.PowerCut()) }()
	must(boot(ctx, &group{directors: map[string]*vm{"d1": d}}))

	for _, test := range []struct{ fault, want string }{
		{"true", "d1: the VM and the agent respond"},
		{"killall -STOP lvs-agent", "d1: the VM responds, but the agent"},
		{"true", "(lvs-agent) T"},
		// The grandparent of a command is the shell that reads the serial line.
		{"killall -CONT lvs-agent; kill -STOP $(cut -d ' ' -f 4 /proc/$PPID/stat)", "d1: the agent responds, but the lab"},
	} {
		_, err := d.Output(ctx, "sh", "-c", test.fault)
		must(err)
		if got := d.diagnose(ctx); !strings.Contains(got, test.want) {
			t.Errorf("after %q the diagnosis lacks %q:\n%s", test.fault, test.want, got)
		}
	}
}
