// Package postgres has the stack of the module database-primary with plain PostgreSQL, and what other stacks share with it.
// The client logs in to the database postgres as the user postgres, without a password.
package postgres

import (
	"context"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// Schema creates the table that the client writes to.
const Schema = "CREATE TABLE writes (id int)"

// Client has connection settings in libpq's format, such as "port=5432 sslmode=disable".
type Client string

// NewSession implements stacks.Stack.NewSession. Each server must have its director's name in the setting lab.director.
func (c Client) NewSession(s *stacks.Site) stacks.Session {
	return &session{client: c, site: s, address: stacks.VIP}
}

// Stored implements stacks.Stack.Stored.
func (c Client) Stored(ctx context.Context, s *stacks.Site, address string) (map[int]bool, error) {
	reader := session{client: c, site: s, address: address}
	defer reader.Close()

	rows, err := reader.query(ctx, "SELECT id FROM writes")
	stored := map[int]bool{}
	for _, row := range rows {
		id, _ := strconv.Atoi(string(row[0])) // the column is an integer
		stored[id] = true
	}
	return stored, err
}

// session keeps its connection until a query fails, as a pool does. conn is nil while it has none.
type session struct {
	client  Client
	site    *stacks.Site
	address string
	conn    *pgconn.PgConn
}

func (s *session) Request(ctx context.Context, id int) (string, error) {
	rows, err := s.query(ctx, fmt.Sprintf("INSERT INTO writes VALUES (%d) RETURNING current_setting('lab.director')", id))
	if err != nil {
		return "", err
	}
	return string(rows[0][0]), nil
}

func (s *session) query(ctx context.Context, statement string) (rows [][][]byte, _ error) {
	if s.conn == nil {
		if err := s.connect(ctx); err != nil {
			return nil, err
		}
	}

	results, err := s.conn.Exec(ctx, statement).ReadAll()
	if err != nil {
		s.Close()
		return nil, err
	}
	return results[0].Rows, nil
}

func (s *session) connect(ctx context.Context) error {
	config, err := pgconn.ParseConfig(fmt.Sprintf("host=%s user=postgres dbname=postgres %s", s.address, s.client))
	if err != nil {
		return err
	}

	config.DialFunc = s.site.Dial
	s.conn, err = pgconn.ConnectConfig(ctx, config)
	return err
}

func (s *session) Close() {
	if s.conn != nil {
		_ = s.conn.Conn().Close() // the server may be gone
		s.conn = nil
	}
}
