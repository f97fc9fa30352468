// Package redis has the stacks of the module database-primary with Redis.
package redis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const (
	unit = "redis-server.service"
	cli  = "REDISCLI_AUTH=lab-only redis-cli --tls --cacert /etc/database.pem --cert /etc/database.pem --key /etc/database.key "
)

const module = `module "database" {
  source = "../modules/database-primary"

  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { %s }
  engine            = "redis"
  password          = "lab-only"
  password_version  = 1
  recommended       = true
` + tlsInputs + `}
`

const tlsInputs = `
  client_key_pem = file("../../database.key")
  tls = {
    ca_cert_pem     = file("../../database.pem")
    server_name     = "db.example.com"
    client_cert_pem = file("../../database.pem")
  }
`

const commonConfig = `port 0
tls-cert-file /etc/database.pem
tls-key-file /etc/database.key
tls-ca-cert-file /etc/database.pem
tls-replication yes
requirepass lab-only
dir /var/lib/redis
`

// serverConfig has the director's name in syslog-ident, where the client reads it.
const serverConfig = commonConfig + `tls-port 6379
masterauth lab-only
repl-diskless-sync-delay 0
syslog-ident %s
`

const sentinelConfig = commonConfig + `tls-port 26379
sentinel monitor main 192.0.2.11 6379 2
sentinel auth-pass main lab-only
sentinel down-after-milliseconds main 3000
sentinel failover-timeout main 6000
`

// Sentinel returns three hosts with Redis and Sentinel, which require TLS, a client certificate and a password.
func Sentinel() stacks.Stack {
	// The majority promotes a replica, while d1 continues to accept writes.
	partition := stacks.Partition(20 * time.Second)
	partition.Server = stacks.Moves

	return stacks.Stack{
		Name:          "redis",
		Directors:     3,
		Start:         start,
		Configuration: fmt.Sprintf(module, "d1 = 150, d2 = 100, d3 = 50"),
		Peer:          stacks.Keepalived{Check: cli + "role | grep -qx master", Fall: 3, Options: "nopreempt"}.Peer(),
		NewSession:    func(s *stacks.Site) stacks.Session { return &session{site: s, address: stacks.VIP} },
		Stored:        stored,
		Faults: []stacks.Fault{
			switchover(), stacks.Crash(unit), stacks.Freeze(unit), stacks.Overload(unit), stacks.PowerLoss(), partition,
		},
	}
}

// switchover leaves d1 a primary for about ten seconds after the promotion, until a Sentinel demotes it.
func switchover() stacks.Fault {
	return stacks.Fault{Name: "planned move", Recovers: true, Inject: func(ctx context.Context, s *stacks.Site) error {
		return await(ctx, s.Directors[1], cli+"-e -p 26379 sentinel failover main")
	}}
}

func start(ctx context.Context, s *stacks.Site) error {
	if err := s.InstallDatabaseCertificate(ctx); err != nil {
		return err
	}

	for i, n := range s.Directors {
		config := fmt.Sprintf(serverConfig, n.Name)
		if i > 0 {
			config += "replicaof 192.0.2.11 6379\n"
		}

		err := errors.Join(
			n.WriteFile(ctx, "/etc/redis/redis.conf", config),
			n.WriteFile(ctx, "/etc/redis/sentinel.conf", sentinelConfig),
			n.Run(ctx, "chown -R redis /etc/redis; systemctl enable --now "+unit))
		if err != nil {
			return err
		}
	}

	// A Sentinel looks for replicas when it starts, and then only every ten seconds.
	if err := await(ctx, s.Directors[0], cli+"info replication | grep -c state=online | grep -x 2"); err != nil {
		return err
	}

	return s.OnDirectors(func(n *stacks.Node) error {
		if err := n.Run(ctx, "systemctl enable --now redis-sentinel"); err != nil {
			return err
		}
		return await(ctx, n, cli+"-p 26379 info sentinel | grep slaves=2,sentinels=3")
	})
}

func await(ctx context.Context, n *stacks.Node, script string) error {
	return lab.Await(ctx, func() error { return n.Run(ctx, script+" || { sleep 0.3; false; }") })
}
