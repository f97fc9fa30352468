package mariadb

import (
	"context"
	"errors"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const galeraConfig = `innodb_autoinc_lock_mode = 2
wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
wsrep_provider_options = gcache.size=8M
wsrep_cluster_address = gcomm://192.0.2.11,192.0.2.12,192.0.2.13
wsrep_node_name = %s
wsrep_node_address = %s
wsrep_sst_method = rsync
wsrep_sst_donor = %s,
`

const isSynced = "SELECT variable_value = 'Synced' FROM information_schema.global_status WHERE variable_name = 'wsrep_local_state_comment'"

// Galera returns a cluster of three nodes.
func Galera() stacks.Stack {
	return stacks.Stack{
		Name:          "galera",
		Directors:     3,
		Start:         startGalera,
		Configuration: fmt.Sprintf(module, "d1 = 150, d2 = 100, d3 = 50"),
		Peer:          keepalived(isSynced),
		NewSession:    newSession,
		Stored:        stored,
		Faults:        append(commonFaults(), isolatedNode(), noQuorum(), stateTransfer(), incrementalTransfer()),
	}
}

func startGalera(ctx context.Context, s *stacks.Site) error {
	// Each node rejoins through the writer, which is the worst case. keepalived's check fails on any donor, so its d1 avoids that.
	donors := map[string]string{"d1": "d2", "d2": "d1", "d3": "d1"}
	if !s.UsesAgent {
		donors["d1"] = "d3"
	}

	d1 := s.Directors[0]
	err := errors.Join(
		s.OnDirectors(func(n *stacks.Node) error {
			return configure(ctx, n, fmt.Sprintf(galeraConfig, n.Name, n.Address, donors[n.Name]))
		}),
		d1.Run(ctx, "galera_new_cluster"),
		execute(ctx, d1, schema))
	if err != nil {
		return err
	}

	return s.OnDirectors(func(n *stacks.Node) error { return join(ctx, n) })
}

func join(ctx context.Context, n *stacks.Node) error {
	if err := n.Run(ctx, "systemctl start "+unit); err != nil {
		return err
	}
	return awaitStatus(ctx, n, "wsrep_local_state_comment", "Synced")
}

const (
	// isolate cuts only Galera's own connections. The node still accepts logins, and its director still sends adverts.
	isolate        = "SET GLOBAL wsrep_provider_options = 'gmcast.isolate=1'"
	mentionsQuorum = `no\s+quorum`
)

func isolatedNode() stacks.Fault {
	inject := func(ctx context.Context, s *stacks.Site) error { return execute(ctx, s.Directors[0], isolate) }
	return stacks.Fault{Name: "isolated node", Inject: inject, Mentions: mentionsQuorum}
}

func noQuorum() stacks.Fault {
	inject := func(ctx context.Context, s *stacks.Site) error {
		return s.OnDirectors(func(n *stacks.Node) error { return execute(ctx, n, isolate) })
	}
	return stacks.Fault{Name: "no quorum", Inject: inject, Server: stacks.Nowhere, Mentions: mentionsQuorum}
}

// slowRsync makes a donor take as long as it would with a real amount of data.
const slowRsync = `#!/bin/sh
mkdir /tmp/delayed 2>/dev/null && sleep 10
exec /usr/bin/rsync.real "$@"
`

// stateTransfer makes d2 join without its state. d1 is locked as its donor, so only d3 can take writes.
func stateTransfer() stacks.Fault {
	return stacks.Fault{Name: "donor and joiner", Recovers: true, Inject: rejoinAfter("rm /var/lib/mysql/grastate.dat")}
}

// incrementalTransfer makes d2 fetch only the writes that it has missed. d1 is its donor, and still commits.
func incrementalTransfer() stacks.Fault {
	return stacks.Fault{Name: "incremental donor", Server: stacks.Stays, Recovers: true, Inject: rejoinAfter("true")}
}

// rejoinAfter stops d2's server, runs a command there, and has it join through a slow d1.
func rejoinAfter(command string) stacks.Step {
	return func(ctx context.Context, s *stacks.Site) error {
		donor, joiner := s.Directors[0], s.Directors[1]
		return errors.Join(
			donor.Run(ctx, "mv /usr/bin/rsync /usr/bin/rsync.real"),
			donor.WriteFile(ctx, "/usr/bin/rsync", slowRsync),
			donor.Run(ctx, "chmod +x /usr/bin/rsync"),
			joiner.Run(ctx, "systemctl stop "+unit+"; "+command),
			join(ctx, joiner))
	}
}
