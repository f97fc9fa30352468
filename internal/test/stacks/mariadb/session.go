package mariadb

import (
	"context"
	"database/sql"
	"net"

	"github.com/go-sql-driver/mysql"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// session keeps its connection until that breaks or times out.
type session struct{ db *sql.DB }

func newSession(s *stacks.Site) stacks.Session { return connect(s, stacks.VIP) }

func connect(s *stacks.Site, address string) session {
	config := mysql.NewConfig()
	config.User = "shop"
	config.Addr = net.JoinHostPort(address, "3306")
	config.DialFunc = s.Dial
	config.InterpolateParams = true
	config.Logger = &mysql.NopLogger{}

	connector, _ := mysql.NewConnector(config) // the configuration is constant and valid
	return session{sql.OpenDB(connector)}
}

func (s session) Request(ctx context.Context, id int) (server string, _ error) {
	conn, err := s.db.Conn(ctx)
	if err != nil {
		return "", err
	}
	defer func() { _ = conn.Close() }()

	if err := conn.QueryRowContext(ctx, "SELECT @@report_host").Scan(&server); err != nil {
		return "", err
	}
	_, err = conn.ExecContext(ctx, "INSERT INTO shop.writes VALUES (?)", id)
	return server, err
}

func (s session) Close() { _ = s.db.Close() }

func stored(ctx context.Context, s *stacks.Site, address string) (map[int]bool, error) {
	client := connect(s, address)
	defer client.Close()

	rows, err := client.db.QueryContext(ctx, "SELECT id FROM shop.writes")
	if err != nil {
		return nil, err
	}
	defer func() { _ = rows.Close() }()

	ids := map[int]bool{}
	for rows.Next() {
		var id int
		if err := rows.Scan(&id); err != nil {
			return nil, err
		}
		ids[id] = true
	}
	return ids, rows.Err()
}
