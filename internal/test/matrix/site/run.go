// Package site runs a row of the matrix on real IPVS: a pair of directors, two servers and the clients. It reports what the clients
// got, and judges nothing.
package site

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
)

// Lab runs rows in the current kernel, which must have IPVS. It is safe for concurrent use.
type Lab struct {
	// Agent is the path of lvs-agent.
	Agent string
	// Logs, if set, is the directory that receives the agents' logs and the clients' responses, for each run of a row.
	Logs string

	// building admits one site at a time. Starting agents takes most of a site's CPU time, so this keeps the running sites
	// responsive, and lets fewer run on a busy host.
	building sync.Mutex
}

// Try runs a row as often as its verdict needs. Its sides run concurrently, so that a busy host slows both down.
func (l *Lab) Try(ctx context.Context, r matrix.Row) matrix.Result {
	runs := 0
	return matrix.Try(r, func(r matrix.Row) (defaults, plain matrix.Outcome, _ error) {
		runs++

		var sides errgroup.Group
		sides.Go(func() (err error) {
			defaults, err = l.run(ctx, r, matrix.Defaults, runs)
			return err
		})
		sides.Go(func() (err error) {
			plain, err = l.run(ctx, r, matrix.Plain, runs)
			return err
		})

		err := sides.Wait()
		if err == nil && plain.UnservedBefore > 0 {
			err = errors.New("plain IPVS does not serve before the event, so there is nothing to compare with")
		}
		return defaults, plain, err
	})
}

// site is one side of a row.
type site struct {
	*fixture.Pair
	row  matrix.Row
	side matrix.Side
	addresses

	// networks are those behind the directors.
	networks []*lab.Network
	servers  []*server
	clients  *clients

	api map[*director.Director]*http.Client
	// lastStatus is the output of lvs-agent status.
	lastStatus string
}

func (l *Lab) run(ctx context.Context, r matrix.Row, side matrix.Side, number int) (_ matrix.Outcome, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	l.building.Lock()
	endBuilding := sync.OnceFunc(l.building.Unlock)
	defer endBuilding()

	dir, err := os.MkdirTemp("", "lvs-matrix-")
	if err != nil {
		return matrix.Outcome{}, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	pair, err := fixture.NewPair(ctx, fixture.Config{Binary: l.Agent, Dir: dir, Readers: true, IPv6: r.Has(matrix.IPv6)})
	if err != nil {
		return matrix.Outcome{}, err
	}
	s := &site{Pair: pair, row: r, side: side, addresses: addressesOf(r), api: map[*director.Director]*http.Client{}}
	defer func() { err = errors.Join(err, s.close(), s.saveLogs(l.Logs, number)) }()

	var outcome matrix.Outcome
	err = s.build(ctx)
	endBuilding()
	if err == nil {
		outcome, err = s.observe(ctx)
	}

	if rejected, is := errors.AsType[rejection](err); is && side == matrix.Defaults {
		return matrix.Outcome{Rejection: rejected.Error()}, nil
	}
	if err != nil {
		return outcome, fmt.Errorf("%s: %w", side, err)
	}
	return outcome, nil
}

func (s *site) build(ctx context.Context) error {
	for _, step := range []func(context.Context) error{s.connect, s.prepareHosts, s.startAgents, s.configure} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// warmUp lets the derived probes pass, and the clients' connections reach the backup director.
const warmUp = 6 * time.Second

func (s *site) observe(ctx context.Context) (o matrix.Outcome, err error) {
	if err := s.awaitReady(ctx); err != nil {
		return o, err
	}

	s.clients = startClients(ctx, s.Client, s.row, s.addresses)
	if err := lab.Sleep(ctx, warmUp); err != nil {
		return o, err
	}

	course, err := s.causeEvent(ctx)
	if err != nil {
		return o, err
	}

	// The clients keep running, because status may depend on their traffic.
	status, err := s.status(ctx)
	if err != nil {
		return o, err
	}
	servesNewClient, reachesServer := s.servesNewClient(ctx), s.reachesServer(ctx)

	responses, err := s.clients.finish(course.end)
	o = responses.outcome(course)
	o.Status, o.ServesNewClient, o.ReachesServer = status, servesNewClient, reachesServer
	return o, err
}

func (s *site) close() (err error) {
	if s.clients != nil {
		s.clients.stop()
	}
	for _, server := range s.servers {
		server.stop()
	}
	for _, client := range s.api {
		client.CloseIdleConnections()
	}

	err = s.Close()
	for _, n := range s.networks {
		err = errors.Join(err, n.Close())
	}
	return err
}

func (s *site) saveLogs(dir string, run int) error {
	if dir == "" {
		return nil
	}

	text := fmt.Sprintf("# status\n%s\n# d1\n%s\n# d2\n%s", s.lastStatus, s.D1.Log(), s.D2.Log())
	if s.clients != nil {
		text = fmt.Sprintf("# clients\n%s\n%s", s.clients.record, text)
	}
	return os.WriteFile(filepath.Join(dir, fmt.Sprintf("%s.%d.%s.log", s.row, run, s.side)), []byte(text), 0o600)
}
