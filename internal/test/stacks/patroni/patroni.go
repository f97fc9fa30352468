// Package patroni has the stack of the module database-primary with Patroni, etcd and PostgreSQL.
package patroni

import (
	"context"
	"errors"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/postgres"
)

const (
	unit       = "patroni.service"
	patronictl = "patronictl -c /etc/patroni/config.yml "
	client     = postgres.Client("port=5432 sslmode=disable")

	// etcdAddress is a host of its own, which stands for a quorum that outlives d1.
	etcdAddress = "192.0.2.20"
	// withEndpoints is the guide's value for the input patroni.
	withEndpoints = `{ dcs_endpoints = ["` + etcdAddress + `:2379"] }`
)

const module = `module "database" {
  source = "../modules/database-primary"

  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { for i in range(%d) : "d${i + 1}" => 150 - 50 * i }
  engine            = "postgresql"
  user              = "lvs"
  patroni           = %s
  recommended       = true
}
`

// etcdConfig enables version 2 of the API, which Debian's vip-manager needs.
const etcdConfig = `ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
ETCD_ADVERTISE_CLIENT_URLS=http://` + etcdAddress + `:2379
ETCD_ENABLE_V2=true
`

// patroniConfig has the shortest ttl that Patroni supports. As in Debian's template, the API is bound to the host's address.
const patroniConfig = `scope: main
name: %[1]s
restapi: {listen: "%[2]s:8008", connect_address: "%[2]s:8008", %[3]s}
ctl: {insecure: true}
%[4]s: {host: "` + etcdAddress + `:2379"}
bootstrap:
  dcs: {ttl: 20, loop_wait: 2, retry_timeout: 8, postgresql: {use_pg_rewind: true}}
  initdb: [no-sync, no-locale, wal-segsize: "1"]
postgresql:
  listen: 0.0.0.0:5432
  connect_address: %[2]s:5432
  data_dir: /var/lib/postgresql/patroni
  bin_dir: /opt/postgresql
  authentication: {superuser: {username: postgres}, replication: {username: replicator, password: unused}}
  basebackup: [no-sync, checkpoint: fast]
  pg_hba: [local all all trust, host all all all trust, host replication all all trust]
  parameters: {lab.director: %[1]s, fsync: "off", shared_buffers: 8MB}
`

const createCertificate = `cd /etc/patroni
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=patroni -out api.pem -keyout api.key
chown postgres api.key`

const vipManagerConfig = `VIP_IP=` + stacks.VIP + `
VIP_MASK=24
VIP_IFACE=eth0
VIP_KEY=/service/main/leader
VIP_HOST=%s
VIP_TYPE=etcd
VIP_ENDPOINT=http://` + etcdAddress + `:2379
`

// Stack returns a pair with asynchronous replication.
func Stack() stacks.Stack { return cluster{directors: 2, driver: "etcd", input: withEndpoints}.stack() }

// cluster is a variant of the stack.
type cluster struct {
	directors int
	// driver is etcd or etcd3. Debian's vip-manager can read only the keys of the first.
	driver string
	// restAPI has more settings for Patroni, and input is the module's input patroni.
	restAPI, input string
}

func (c cluster) stack() stacks.Stack {
	return stacks.Stack{
		Name:          "patroni",
		Directors:     c.directors,
		Start:         c.start,
		Configuration: fmt.Sprintf(module, c.directors, c.input),
		Peer:          stacks.Peer{Name: "vip-manager", Start: startVIPManager},
		NewSession:    client.NewSession,
		Stored:        client.Stored,
		Faults: []stacks.Fault{
			switchover(), inMidCycle(patroniCrash()), inMidCycle(postgreSQLCrash()), slowRestart(), inMidCycle(stacks.Freeze(unit)),
			stacks.Overload(unit), inMidCycle(stacks.PowerLoss()), inMidCycle(partition()), stopInPause(beyondTTL),
			postgres.SlowLogins(), stacks.AgentRestart(), polledReview(), failsafe(),
		},
	}
}

func (c cluster) start(ctx context.Context, s *stacks.Site) error {
	if _, err := startEtcd(ctx, s); err != nil {
		return err
	}
	return c.startMembers(ctx, s)
}

func startEtcd(ctx context.Context, s *stacks.Site) (*stacks.Node, error) {
	etcd, err := s.AddNode(ctx, "etcd", etcdAddress)
	if err != nil {
		return nil, err
	}
	return etcd, errors.Join(etcd.WriteFile(ctx, "/etc/default/etcd", etcdConfig), etcd.Run(ctx, "systemctl start etcd"))
}

func (c cluster) startMembers(ctx context.Context, s *stacks.Site) error {
	// The first member becomes the leader.
	d1 := s.Directors[0]
	if err := c.startMember(ctx, d1); err != nil {
		return err
	}
	if err := d1.Run(ctx, psql("CREATE USER lvs; "+postgres.Schema)); err != nil {
		return err
	}

	return s.OnDirectors(func(n *stacks.Node) error {
		if n == d1 {
			return nil
		}
		return c.startMember(ctx, n)
	})
}

// startMember returns when the member is a primary, or streams from one.
func (c cluster) startMember(ctx context.Context, n *stacks.Node) error {
	err := errors.Join(
		n.WriteFile(ctx, "/etc/patroni/config.yml", fmt.Sprintf(patroniConfig, n.Name, n.Address, c.restAPI, c.driver)),
		n.Run(ctx, createCertificate),
		n.Run(ctx, "ln -s /usr/lib/postgresql/*/bin /opt/postgresql; systemctl enable --now "+unit))
	if err != nil {
		return err
	}

	const isReady = "SELECT NOT pg_is_in_recovery() OR EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')"
	return lab.Await(ctx, func() error { return n.Run(ctx, psql(isReady)+" | grep -x t") })
}

func psql(statement string) string {
	return fmt.Sprintf("/opt/postgresql/psql -h 127.0.0.1 -U postgres -Atc %q", statement)
}

func startVIPManager(ctx context.Context, s *stacks.Site) error {
	return s.OnDirectors(func(n *stacks.Node) error {
		return errors.Join(
			n.WriteFile(ctx, "/etc/default/vip-manager", fmt.Sprintf(vipManagerConfig, n.Name)),
			n.Run(ctx, "systemctl enable --now vip-manager"))
	})
}
