package sim

import (
	"fmt"
	"net"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
)

// writeSize is how far a client's request advances the replication stream.
const writeSize = 40

// databases implements model.Databases with a Redis server on each director.
//
// Every replica follows the true primary without lag. Any other writable server has a stream of its own.
type databases struct {
	mu      sync.Mutex
	servers map[string]*database
	primary *database
	lastID  int
}

type database struct {
	director *director
	replica  bool
	backend.Replication
}

func (w *world) Databases() (model.Databases, error) { return w.databases, nil }

// newDatabases makes the first director's server the primary.
func newDatabases(directors []*director) *databases {
	all := &databases{servers: map[string]*database{}}
	for i, d := range directors {
		all.servers[d.name] = &database{director: d, replica: i > 0}
	}

	all.primary = all.servers[directors[0].name]
	return all
}

func (all *databases) newID() string {
	all.lastID++
	return fmt.Sprintf("%040x", all.lastID)
}

// fork starts a new stream at the server's position.
func (all *databases) fork(db *database) {
	db.replica = false
	db.Parent, db.Fork, db.Stream = db.Stream, db.Position, all.newID()
}

func (all *databases) replicate() {
	for _, db := range all.servers {
		if db.replica {
			db.Stream, db.Position = all.primary.Stream, all.primary.Position
		}
	}
}

// change edits one server, and lets the replicas catch up.
func (all *databases) change(director string, edit func(*database)) {
	all.mu.Lock()
	defer all.mu.Unlock()

	edit(all.servers[director])
	all.replicate()
}

func (all *databases) Promote(director string) {
	all.change(director, func(db *database) {
		all.fork(db)
		all.primary = db
	})
}

func (all *databases) Demote(director string) {
	all.change(director, func(db *database) { db.replica = true })
}

// RestartEmpty loads the dump of the replica's first synchronization, which has no keys but names the primary's stream.
func (all *databases) RestartEmpty(director string) {
	all.change(director, func(db *database) {
		db.Process, db.Position = all.newID(), 0
		all.fork(db)
	})
}

// boot starts a server in the role that it had. Redis begins a new stream whenever it starts as a primary.
func (all *databases) boot(director string) {
	all.change(director, func(db *database) {
		db.Process = all.newID()
		if !db.replica {
			all.fork(db)
		}
	})
}

// write returns an error if a client's write is rejected, or never gets to the true primary.
func (all *databases) write(director string) (err error) {
	all.change(director, func(db *database) {
		if db.replica {
			err = fmt.Errorf("the database on %s is read-only", director)
			return
		}

		db.Position += writeSize
		if db != all.primary {
			err = fmt.Errorf("the database on %s accepted a write, but is not the true primary", director)
		}
	})
	return err
}

// isConnected reports whether a replica has a primary, or a primary has a replica.
func (all *databases) isConnected(db *database) bool {
	if all.primary.replica || !all.primary.director.online() {
		return false
	}

	for _, other := range all.servers {
		isPartOfLink := db == other || db == all.primary
		if isPartOfLink && other.replica && other.director.online() {
			return true
		}
	}
	return false
}

// dial connects a health check to the server on its own director.
func (all *databases) dial(director string) net.Conn {
	all.mu.Lock()
	defer all.mu.Unlock()

	db := all.servers[director]
	server := backend.Database{Replica: db.replica, Replication: db.Replication}
	server.Replication.Connected = all.isConnected(db)

	near, far := net.Pipe()
	go func() { _ = server.ServeRedis(far) }() // it returns when the check closes its end
	return near
}

// dialMySQL connects a health check to the MySQL server, which stands in for the director's proxy and stops with it.
func (d *director) dialMySQL() (net.Conn, error) {
	if err := d.requestProxy("/"); err != nil {
		return nil, err
	}

	near, far := net.Pipe()
	go func() { _ = d.mySQL.Load().ServeMySQL(far) }() // it returns when the check closes its end
	return near, nil
}
