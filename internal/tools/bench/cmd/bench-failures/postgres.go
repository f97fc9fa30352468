package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"
)

// postgres is a PostgreSQL primary on d1, with a streaming replica on d2.
type postgres struct{}

// postgresProgram returns the path of a program that Debian keeps outside PATH, or behind a slow wrapper.
func postgresProgram(name string) string {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + name) // the pattern is valid
	if len(found) == 0 {
		return name
	}
	return found[len(found)-1]
}

// unprivileged wraps a command, because PostgreSQL does not run as root. The IPC namespace frees a killed server's shared memory.
func unprivileged(argv ...string) []string {
	return append([]string{"unshare", "--ipc", "--wd=/", "setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"}, argv...)
}

const createScript = `"$1" --no-sync --no-locale --auth=trust --username=postgres --wal-segsize=1 "$3"
cd "$3"
printf 'host %s all all trust\n' all replication >>pg_hba.conf
printf '%s\n' "listen_addresses = '0.0.0.0'" "unix_socket_directories = ''" "fsync = off" "shared_buffers = 8MB" \
  "dynamic_shared_memory_type = mmap" "wal_keep_size = 64MB" "restore_command = 'false'" >>postgresql.conf
echo 'CREATE USER lvs; CREATE TABLE writes (n int)' | "$2" --single -D . postgres`

// createDatabase creates a stopped cluster below dir.
func createDatabase(ctx context.Context, dir string) (string, error) {
	dir = filepath.Join(dir, "database")
	if _, err := execute(ctx, "install", "-d", "-o", "nobody", dir); err != nil {
		return "", err
	}

	_, err := execute(ctx, unprivileged("sh", "-ec", createScript, "sh", postgresProgram("initdb"), postgresProgram("postgres"), dir)...)
	return dir, err
}

func (postgres) install(ctx context.Context, s *site, n *node) error {
	original, err := s.database()
	if err != nil {
		return err
	}
	if _, err := execute(ctx, "cp", "-a", original, n.file("data")); err != nil {
		return err
	}

	if n.index == d1 {
		return nil
	}
	return os.WriteFile(n.file("data/standby.signal"), nil, 0o644)
}

func (postgres) start(ctx context.Context, n *node) error {
	n.server = n.Host.Command(ctx, unprivileged(postgresProgram("postgres"), "-D", n.file("data"),
		"--cluster_name="+nodeName(n.index), "--primary_conninfo=user=postgres host="+nodeAddress(n.partner()))...)
	if err := n.server.Start(); err != nil {
		return err
	}
	return n.awaitTrue(ctx, "SELECT NOT pg_is_in_recovery() OR EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')")
}

// crash is an immediate shutdown, which also ends the server's child processes.
func (postgres) crash(n *node) error { return n.endServer(syscall.SIGQUIT) }

// checks are those of the module database-primary.
func (postgres) checks(*node) map[string]string {
	return map[string]string{"primary": `{"postgresql": {"port": 5432, "user": "lvs", "role": "primary"}, "fall": 3}`}
}

func (postgres) session(address string) session { return &sqlSession{address: address} }

// promote makes d2's replica a primary.
func promote(ctx context.Context, s *site) error {
	n := s.nodes[d2]
	return errors.Join(n.awaitTrue(ctx, "SELECT pg_promote(wait => false)"), n.awaitTrue(ctx, "SELECT NOT pg_is_in_recovery()"))
}

// restoreBackup replaces d2's stopped database by a copy from before the client's writes, which recovers onto a new timeline.
func restoreBackup(ctx context.Context, s *site) error {
	n := s.nodes[d2]
	err := errors.Join(
		os.RemoveAll(n.file("data")),
		s.service.install(ctx, s, n),
		os.Rename(n.file("data/standby.signal"), n.file("data/recovery.signal")))
	if err != nil {
		return err
	}

	return errors.Join(s.service.start(ctx, n), n.awaitTrue(ctx, "SELECT pg_walfile_name(pg_current_wal_lsn()) LIKE '00000002%'"))
}

// awaitTrue repeats a query on the director's own database until it returns true.
func (n *node) awaitTrue(ctx context.Context, query string) error {
	return n.Host.Do(func() error {
		s := sqlSession{address: "127.0.0.1"}
		defer s.close()

		return await(ctx, func() error {
			if value, err := s.query(ctx, query); value != "t" {
				return errors.Join(fmt.Errorf("not true on %s: %s", nodeName(n.index), query), err)
			}
			return nil
		})
	})
}

// sqlSession keeps its connection until a query fails, as a pool does. conn is nil while it has none.
type sqlSession struct {
	address string
	conn    *pgconn.PgConn
}

func (s *sqlSession) request(ctx context.Context) (string, error) {
	return s.query(ctx, "INSERT INTO writes VALUES (1) RETURNING current_setting('cluster_name')")
}

// query runs a statement that returns one value.
func (s *sqlSession) query(ctx context.Context, statement string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()

	if s.conn == nil {
		if err := s.connect(ctx); err != nil {
			return "", err
		}
	}

	results, err := s.conn.Exec(ctx, statement).ReadAll()
	if err != nil {
		s.close()
		return "", err
	}
	return string(results[0].Rows[0][0]), nil
}

func (s *sqlSession) connect(ctx context.Context) error {
	config, err := pgconn.ParseConfig("user=postgres dbname=postgres sslmode=disable port=5432 host=" + s.address)
	if err != nil {
		return err
	}

	// After a failure, pgconn dials again to cancel the query. It does so on another thread, outside the lab's namespaces.
	var dialed atomic.Bool
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		if dialed.Swap(true) {
			return nil, net.ErrClosed
		}
		return dial(s.address, int(config.Port))
	}

	s.conn, err = pgconn.ConnectConfig(ctx, config)
	return err
}

func (s *sqlSession) close() {
	if s.conn != nil {
		_ = s.conn.Conn().Close() // the server may be gone
		s.conn = nil
	}
}
