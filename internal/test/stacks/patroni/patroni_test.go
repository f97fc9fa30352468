package patroni

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestVIPStaysInPauseModeAndFollowsASwitchover(t *testing.T) {
	t.Parallel()
	stack := Stack()
	s := stack.MustDeploy(t)

	for input, want := range map[string]string{"{ port = 8009 }": "8009", "{ prot = 8009 }": "prot"} {
		if output, err := s.Apply(t.Context(), fmt.Sprintf(module, 2, input)); err == nil || !strings.Contains(output, want) {
			t.Errorf("patroni = %s is not rejected:\n%s", input, output)
		}
	}

	const stateChanges = "journalctl -q -u lvs-agent | grep -c 'to=active'"
	before, err := s.Directors[0].Output(t.Context(), stateChanges)
	stack.MustSurvive(t, s, stopInPause(4*time.Second))
	if after, _ := s.Directors[0].Output(t.Context(), stateChanges); err != nil || after != before {
		t.Errorf("d1 had become active %s times before the pause, and %s times after it: %v", before, after, err)
	}

	if r := stack.MustSurvive(t, s, switchover()); r.Lost > 0 {
		t.Errorf("a switchover loses %d writes", r.Lost)
	}
}

func TestVIPLeavesCrashedPatroniAmongThreeWithTLS(t *testing.T) {
	t.Parallel()
	testmark.Full(t, "TestVIPStaysInPauseModeAndFollowsASwitchover")
	const tlsSettings = "certfile: /etc/patroni/api.pem, keyfile: /etc/patroni/api.key"
	stack := cluster{directors: 3, driver: "etcd3", restAPI: tlsSettings, input: "{ tls = { verify = false } }"}.stack()
	stack.MustSurvive(t, stack.MustDeploy(t), patroniCrash())
}

func TestFirstApplyWarnsOfAWrongPort(t *testing.T) {
	t.Parallel()
	testmark.Full(t, "TestVIPStaysInPauseModeAndFollowsASwitchover")
	err := cluster{directors: 2, driver: "etcd3", input: "{ port = 8009 }"}.stack().Deploy(t.Context(), stacks.MustSite(t, 2))
	if words := strings.Join(strings.Fields(fmt.Sprint(err)), " "); !strings.Contains(words, "cannot query Patroni on port 8009") {
		t.Errorf("the apply does not name the port: %v", err)
	}
}

func TestOnlyAPartitionFencesTheLeaderWithEtcd3(t *testing.T) {
	t.Parallel()
	testmark.Full(t, "TestLeaderFailsOnlyWhileCutOffFromPartnersAndDCS")
	pair := cluster{directors: 2, driver: "etcd3", input: withEndpoints}
	stack := pair.stack()

	var etcd *stacks.Node
	stack.Start = func(ctx context.Context, s *stacks.Site) (err error) {
		if etcd, err = startEtcd(ctx, s); err != nil {
			return err
		}
		return pair.startMembers(ctx, s)
	}
	s := stack.MustDeploy(t)
	wasFenced := func() bool {
		return s.Directors[0].Run(t.Context(), "journalctl -u lvs-agent | grep 'majority of dcs_endpoints responds'") == nil
	}

	stack.MustSurvive(t, s, stallWithoutReplica(etcd))
	if wasFenced() {
		t.Error("a stall of etcd has fenced the leader")
	}

	stack.MustSurvive(t, s, inMidCycle(partition()))
	if !wasFenced() {
		t.Error("a partition has not fenced the leader")
	}
}

// stallWithoutReplica freezes etcd and silences d2, for less than retry_timeout.
func stallWithoutReplica(etcd *stacks.Node) stacks.Fault {
	return stacks.Fault{Name: "stall of etcd", Server: stacks.Stays, Recovers: true, Inject: func(ctx context.Context, s *stacks.Site) error {
		d2, route := s.Directors[1], "blackhole "+s.Directors[0].Address
		return errors.Join(
			d2.Run(ctx, "ip route add "+route), etcd.Signal("etcd.service", syscall.SIGSTOP),
			lab.Sleep(ctx, 3*time.Second),
			etcd.Signal("etcd.service", syscall.SIGCONT), d2.Run(ctx, "ip route del "+route))
	}}
}
