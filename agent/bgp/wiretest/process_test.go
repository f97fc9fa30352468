package wiretest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// directorVariable makes this binary a director.
const directorVariable = "LVS_WIRETEST_DIRECTOR"

// request is sent by a test to a director, as one line on its standard input.
type request struct {
	// Peers and Addresses replace the current ones, unless nil.
	Peers     map[string]spec.BGPPeer        `json:"peers,omitzero"`
	Addresses map[string]spec.AnycastAddress `json:"addresses,omitzero"`
	// Try verifies these peers, and stores those that pass.
	Try map[string]spec.BGPPeer `json:"try,omitzero"`
	// Up sets whether the service at the addresses is up. If omitted, it is unchanged.
	Up *bool `json:"up,omitzero"`
	// Suspend closes the sessions as an upgrade does.
	Suspend bool `json:"suspend,omitzero"`
	// Heap requests the size of the live heap.
	Heap bool `json:"heap,omitzero"`
}

// response is a director's reply to a request.
type response struct {
	Peers     map[string]spec.BGPPeerState        `json:"peers"`
	Addresses map[string]spec.AnycastAddressState `json:"addresses"`
	// Rejection is the error of a trial.
	Rejection string `json:"rejection"`
	Heap      uint64 `json:"heap"`
}

// directorMain runs a director until SIGTERM.
func directorMain() (exitStatus int) {
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	if err := direct(ctx, os.Stdin, os.Stdout); err != nil {
		_, _ = fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

// service is one virtual server, at all addresses.
type service struct{ down atomic.Bool }

func (s *service) Service(string) (up, known bool)          { return !s.down.Load(), true }
func (*service) Scripts() map[string]spec.CheckScriptStatus { return nil }

func direct(ctx context.Context, in io.Reader, out io.Writer) error {
	state := store.InMemory()
	kernel, err := link.NewKernel(link.Ledgers{
		Addresses: store.LedgerOf[link.ClaimedAddress](state, "addresses"),
		Links:     store.LedgerOf[spec.VirtualLink](state, "interfaces"),
		Settings:  store.LedgerOf[link.Setting](state, "settings"),
	})
	if err != nil {
		return err
	}
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	web := &service{}
	var announcer *bgp.Announcer
	announcer = bgp.NewAnnouncer(bgp.Config{
		Speaker: bgp.NewServer(log, func() { announcer.Trigger() }), Routes: kernel, Services: web, Scripts: web, Log: log,
		LastResort: func(string) bool { return false },
		Recovered:  func(string) bool { return true },
		OnJoining:  func() bool { return false },
		Prepared:   func() (string, time.Duration) { return "", 0 },
		Publish: func(events ...spec.Event) {
			for _, e := range events {
				log.Info("event", "kind", e.Kind, "name", e.Name, "from", e.State.From, "to", e.State.To, "reason", e.Reason)
			}
		},
	})
	go func() { _ = announcer.Run(ctx) }() // it never fails
	go serveRequests(announcer, web, in, out)
	<-ctx.Done()
	announcer.Leave(context.WithoutCancel(ctx))
	return nil
}

// serveRequests handles requests.
func serveRequests(announcer *bgp.Announcer, web *service, in io.Reader, out io.Writer) {
	var desired spec.Desired
	begun := false
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		var q request
		if err := spec.Decode(lines.Bytes(), &q); err != nil {
			_, _ = fmt.Fprintln(os.Stderr, "read a request:", err)
			return
		}
		if q.Up != nil {
			web.down.Store(!*q.Up)
		}
		if q.Peers != nil {
			desired.BGPPeers = q.Peers
		}
		if q.Addresses != nil {
			desired.AnycastAddresses, desired.VirtualServers = q.Addresses, map[string]spec.VirtualServer{}
			for name, v := range q.Addresses {
				desired.VirtualServers[name] = spec.VirtualServer{Address: v.Addresses[0]}
			}
		}
		announcer.Set(desired)
		if begun {
			announcer.Sync()
		} else if q.Peers != nil || q.Addresses != nil {
			announcer.Begin()
			begun = true
		}
		if q.Suspend {
			announcer.Suspend(context.Background())
		}
		var a response
		for name, v := range q.Try {
			done, err := announcer.TryPeer(context.Background(), name, v)
			if err != nil {
				a.Rejection = err.Error()
				break
			}
			desired.BGPPeers = spec.WithPeer(desired.BGPPeers, name, v)
			announcer.Set(desired)
			done()
		}
		if q.Heap {
			var memory runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&memory)
			a.Heap = memory.HeapAlloc
		}
		a.Peers, a.Addresses = announcer.Status()
		line, err := spec.Encode(a)
		if err == nil {
			_, err = out.Write(append(line, '\n'))
		}
		if err != nil {
			return // the test has ended
		}
	}
}
