package mariadb

import (
	"errors"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// An operator patches both servers in turn. Unlike Redis, MariaDB stays writable as a replica, and so stays fenced.
func TestAdviceForARejoinedWritableReplica(t *testing.T) {
	t.Parallel()
	testmark.Full(t, "TestAdviceWithoutIPVS")
	const promote = "STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only = OFF"

	ctx, stack := t.Context(), MasterMaster()
	s := stacks.MustSite(t, stack.Directors)
	d1, d2 := s.Directors[0], s.Directors[1]
	must(t, errors.Join(stack.Start(ctx, s), s.StartAgents(ctx)))
	must(t, errors.Join(execute(ctx, d1, promote), execute(ctx, d2, "SET GLOBAL read_only = ON")))
	_, err := s.Apply(ctx, strings.Replace(stack.Configuration, `"writable"`, "null", 1))
	must(t, err)
	must(t, s.AwaitAllIsWell(ctx))

	must(t, errors.Join(d1.Run(ctx, "systemctl stop "+unit), execute(ctx, d2, promote), awaitTakeover(ctx, s)))
	must(t, startFirst(ctx, s))
	must(t, execute(ctx, d1, "CHANGE MASTER TO master_host = '"+d2.Address+"', master_user = 'replica', "+
		"master_use_gtid = current_pos; START SLAVE"))
	must(t, awaitStatus(ctx, d1, "Slave_running", "ON"))
	awaitReport(t, d1, `NEXT: [^:]*read_only`, false)

	must(t, errors.Join(d2.Run(ctx, "systemctl stop "+unit), execute(ctx, d1, promote)))
	_, command, _ := strings.Cut(awaitReport(t, d1, `NEXT: [^:]* on d1: lvs-agent unfence \w+`, false), " on d1: ")
	must(t, d1.Run(ctx, command))
	must(t, errors.Join(awaitTakeover(ctx, s), stack.AwaitServer(ctx, s, "d1")))
}
