package mariadb

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// awaitReport waits until the status matches a regular expression, and returns the match.
func awaitReport(t *testing.T, n *stacks.Node, pattern string, allIsWell bool) (match string) {
	t.Helper()
	must(t, lab.Await(t.Context(), func() error {
		status := n.Status(t.Context())
		match = regexp.MustCompile(pattern).FindString(strings.Join(strings.Fields(status.Text), " "))
		if match == "" || status.AllIsWell != allIsWell {
			return errors.Join(fmt.Errorf("want %s in:\n%s", pattern, status.Text), lab.Sleep(t.Context(), time.Second/2))
		}
		return nil
	}))
	return match
}

func TestMasterMasterDrill(t *testing.T) {
	t.Parallel()
	ctx, stack := t.Context(), MasterMaster()
	s := stack.MustDeploy(t)
	d1, d2 := s.Directors[0], s.Directors[1]

	// A missing privilege is only advice. The next step needs the advised statement to have worked.
	must(t, execute(ctx, d1, "REVOKE SLAVE MONITOR ON *.* FROM 'lvs'@'127.0.0.1'"))
	awaitReport(t, d1, "d2 is not known to replicate", true)
	must(t, execute(ctx, d1, awaitReport(t, d1, `GRANT .*? TO \S+`, true)))
	must(t, lab.Await(ctx, func() error { return d2.Run(ctx, "mariadb -h 127.0.0.1 -u lvs -psecret -e 'SHOW SLAVE STATUS'") }))

	must(t, stoppedReplication().Inject(ctx, s))
	awaitReport(t, d1, "not redundant.*d2 does not replicate", false)
	output, err := d1.Output(ctx, "lvs-agent failover database")
	if err == nil || !strings.Contains(output, "replicate") {
		t.Fatalf("failover does not reject a backup that lacks writes: %s", output)
	}

	must(t, execute(ctx, d2, "START SLAVE"))
	must(t, s.AwaitAllIsWell(ctx))
	if r := stack.MustSurvive(t, s, crashAndReturn()); !slices.Equal(r.Servers, []string{"d1", "d2"}) {
		t.Errorf("the writers were %v", r.Servers)
	}
}

func TestDefaultRoleReportsAStoppedReplicaAndItsAdviceApplies(t *testing.T) {
	t.Parallel()
	testmark.Full(t, "TestMasterMasterDrill")
	ctx, stack := t.Context(), MasterMaster()
	s := stacks.MustSite(t, stack.Directors)
	d1, d2 := s.Directors[0], s.Directors[1]
	must(t, errors.Join(stack.Start(ctx, s), s.StartAgents(ctx)))

	must(t, errors.Join(execute(ctx, d1, "STOP SLAVE"), execute(ctx, d2, "SET GLOBAL read_only = ON")))
	_, err := s.Apply(ctx, strings.Replace(stack.Configuration, `"writable"`, "null", 1))
	must(t, err)
	must(t, s.AwaitAllIsWell(ctx))

	must(t, execute(ctx, d2, "STOP SLAVE IO_THREAD"))
	awaitReport(t, d1, "d2 does not replicate: its I/O thread has stopped", false)

	must(t, errors.Join(execute(ctx, d1, "START SLAVE"), execute(ctx, d2, "START SLAVE; SET GLOBAL read_only = OFF")))
	awaitReport(t, d1, `set role = "writable"`, false)
	_, err = s.Apply(ctx, stack.Configuration)
	must(t, err)
	must(t, errors.Join(s.AwaitAllIsWell(ctx), stack.AwaitServer(ctx, s, "d1")))
}

func TestGaleraServesUntilItLosesItsQuorum(t *testing.T) {
	t.Parallel()
	stack := Galera()
	s := stack.MustDeploy(t)
	if r := stack.MustSurvive(t, s, stacks.Crash(unit)); r.Lost > 0 {
		t.Errorf("%d writes are lost", r.Lost)
	}

	must(t, execute(t.Context(), s.Directors[2], isolate))
	awaitReport(t, s.Directors[1], "not served.*no quorum", false)
}

func TestOnlyALockedDonorLosesTheVIP(t *testing.T) {
	t.Parallel()
	testmark.Full(t, "TestGaleraServesUntilItLosesItsQuorum")
	stack := Galera()

	for _, fault := range []stacks.Fault{incrementalTransfer(), stateTransfer()} {
		t.Run(fault.Name, func(t *testing.T) {
			t.Parallel()
			stack.MustSurvive(t, stack.MustDeploy(t), fault)
		})
	}
}
