package wiretest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// directorVariable names the directory for a director's timestamps and ledgers.
const directorVariable = "LVS_WIRETEST_DIRECTOR"

// request is sent by a test to a director, as one line on its standard input.
type request struct {
	// Instances are passed to Engine.Set, unless nil.
	Instances map[string]spec.VRRPInstance `json:"instances,omitzero"`
	// Verdicts are the results of check scripts.
	Verdicts map[string]bool `json:"verdicts,omitzero"`
	// Failover is the name of an instance to fail over.
	Failover string `json:"failover,omitzero"`
}

// response is a director's reply to a request.
type response struct {
	Status map[string]spec.VRRPInstanceStatus `json:"status"`
	Error  string                             `json:"error,omitempty"`
}

// directorMain runs a director until SIGTERM.
func directorMain(dir string) (exitStatus int) {
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	if err := direct(ctx, dir); err != nil {
		_, _ = fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

func direct(ctx context.Context, dir string) (err error) {
	state, err := store.Open(filepath.Join(dir, "state.db"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, state.Close()) }()
	kernel, err := link.NewKernel(link.Ledgers{
		Addresses: store.LedgerOf[link.ClaimedAddress](state, "addresses"),
		Links:     store.LedgerOf[spec.VirtualLink](state, "interfaces"),
		Settings:  store.LedgerOf[link.Setting](state, "settings"),
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, kernel.Close()) }()
	traces, err := vrrp.OpenTimestamps(filepath.Join(dir, "traces"))
	if err != nil {
		return err
	}
	known := &verdicts{}
	config := vrrp.Standalone(kernel, vrrp.RawNetwork{})
	config.Scripts, config.LinkUpHold, config.Timestamps = known, 30*time.Second, traces
	config.Log = slog.New(slog.NewTextHandler(os.Stderr, nil))
	config.Publish = func(events ...spec.Event) {
		for _, e := range events {
			_, _ = fmt.Fprintln(os.Stderr, e.Type, e.Name, e.State, e.Reason)
		}
	}
	engine := vrrp.NewEngine(config)
	go serveRequests(engine, known)
	return engine.Run(ctx)
}

// serveRequests handles requests.
func serveRequests(engine *vrrp.Engine, known *verdicts) {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var q request
		if err := in.Decode(&q); err != nil {
			if !errors.Is(err, io.EOF) {
				_, _ = fmt.Fprintln(os.Stderr, "read a request:", err)
			}
			return
		}
		var a response
		known.add(q.Verdicts)
		engine.Trigger()
		if q.Instances != nil {
			if err := engine.Set(q.Instances); err != nil {
				a.Error = err.Error()
			}
		}
		if q.Failover != "" {
			if err := engine.Failover(context.Background(), q.Failover); err != nil {
				a.Error = err.Error()
			}
		}
		a.Status = engine.Status()
		if err := out.Encode(a); err != nil {
			return // the test has ended
		}
	}
}

// verdicts are the results of check scripts.
type verdicts struct {
	mu    sync.Mutex
	known map[string]bool
}

func (v *verdicts) add(more map[string]bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for name, passing := range more {
		if v.known == nil {
			v.known = map[string]bool{}
		}
		v.known[name] = passing
	}
}

// Script implements vrrp.Scripts.
func (v *verdicts) Script(name string) (passing, known bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	passing, known = v.known[name]
	return passing, known
}
