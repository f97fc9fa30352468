package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// desired returns the desired state for which the kernel must have this table.
func desired(t ipvs.Table, check *spec.HealthCheck) spec.Desired {
	d := spec.Desired{VirtualServers: map[string]spec.VirtualServer{}, RealServers: spec.Servers[spec.RealServer]{}}
	for key, service := range t {
		v := spec.DefaultVirtualServer()
		v.Address, v.Port = key.Address.Addr(), int(key.Address.Port())
		v.Scheduler, v.HealthCheck, v.Recommended = service.Scheduler, check, true
		name := nameOf(key)
		for server, destination := range service.Destinations {
			v.ForwardingMethod = spec.ForwardingMethod(destination.Forwarding.String())
			d.RealServers.Put(spec.ServerKey{VirtualServer: name, Address: server},
				spec.RealServer{Weight: int(destination.Weight)})
		}
		d.VirtualServers[name] = v
	}
	return d
}

func nameOf(key ipvs.ServiceKey) string { return "service" + strconv.Itoa(int(key.Address.Port())) }

// agent is a running lvs-agent.
type agent struct {
	cmd    *exec.Cmd
	client *client.Client
	log    *os.File
	began  time.Time     // when its program was started
	ended  chan struct{} // closed when the process exits
}

// startAgent starts an agent in the namespace that finds this desired state on its disk.
func startAgent(ctx context.Context, program string, n namespace, dir string, d spec.Desired) (*agent, error) {
	dir, err := os.MkdirTemp(dir, "agent-")
	if err != nil {
		return nil, err
	}
	if err := bench.WriteState(filepath.Join(dir, "state.db"), d); err != nil {
		return nil, err
	}
	socket := "unix://" + filepath.Join(dir, "socket")
	file := filepath.Join(dir, "agent.hcl")
	text := fmt.Sprintf("listen = %q\nstate_dir = %q\nname = \"bench\"\n", socket, dir)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		return nil, err
	}
	a := &agent{log: log, ended: make(chan struct{}),
		cmd: exec.CommandContext(ctx, "ip", "netns", "exec", string(n), program, "run", "--config", file)}
	a.cmd.Stdout, a.cmd.Stderr = log, log
	a.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if a.client, err = client.New(client.Config{Name: "bench", Endpoint: socket}); err != nil {
		return nil, err
	}
	a.began = time.Now()
	if err := a.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = a.cmd.Wait()
		close(a.ended)
	}()
	return a, nil
}

// waitUntil polls until the condition holds. It pauses for long enough to leave most of the processor to the agent.
func (a *agent) waitUntil(ctx context.Context, what string, condition func() bool) error {
	ctx, cancel := context.WithTimeoutCause(ctx, 5*time.Minute, fmt.Errorf("waited too long before %s", what))
	defer cancel()
	for {
		began := time.Now()
		if condition() {
			return nil
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-a.ended:
			return fmt.Errorf("the agent ended before %s: %s", what, a.cmd.ProcessState)
		case <-time.After(max(200*time.Millisecond, 4*time.Since(began))):
		}
	}
}

// stop stops the agent. After a failure, the error includes the tail of its log.
func (a *agent) stop(failure error) error {
	_ = a.cmd.Process.Signal(syscall.SIGTERM)
	<-a.ended
	if failure != nil {
		output, _ := os.ReadFile(a.log.Name())
		failure = fmt.Errorf("%w; the agent said:\n%s", failure, output[max(0, len(output)-2000):])
	}
	return errors.Join(failure, a.log.Close())
}

func measureMemory(ctx context.Context, s settings, dir string, r *bench.Report) error {
	check := spec.DefaultHealthCheck()
	check.TCP, check.Interval = &spec.TCPCheck{}, spec.Duration(30*time.Second)
	var memory, files int64
	var joined time.Duration
	_, err := inNamespace(ctx, "memory", func(n namespace, k *ipvs.Kernel) (err error) {
		stop, err := n.servePool()
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, stop()) }()
		a, err := startAgent(ctx, s.agent, n, dir, desired(pool(s.pool), &check))
		if err != nil {
			return err
		}
		defer func() { err = a.stop(err) }()
		wanted, began := pool(s.pool), time.Now()
		if err := a.waitUntil(ctx, "all servers had joined", func() bool {
			actual, _, err := k.Read(ctx)
			return err == nil && len(ipvs.Diff(actual, wanted)) == 0
		}); err != nil {
			return err
		}
		joined = time.Since(began)
		// A round of checks and a resync.
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(35 * time.Second):
		}
		memory, files = bench.Resident(a.cmd.Process.Pid), bench.FilePages(a.cmd.Process.Pid)
		if memory == 0 {
			<-a.ended
			return fmt.Errorf("the agent ended before its memory was looked at: %s", a.cmd.ProcessState)
		}
		return nil
	})
	if err != nil {
		return err
	}
	what := fmt.Sprintf("%d servers with TCP checks", s.pool)
	r.Add(what+": all backends in service", bench.Seconds, bench.Bound{}, bench.Ours(joined.Seconds()))
	r.Add("  memory", bench.Bytes, bench.Bound{Below: 150e6}, bench.Ours(float64(memory)))
	r.Add("  file-backed memory", bench.Bytes, bench.Bound{}, bench.Ours(float64(files)))
	return nil
}

// alwaysHealthy is a health check stub that reports every server as healthy.
type alwaysHealthy struct{}

func (alwaysHealthy) Server(spec.ServerKey) (spec.Health, string) { return spec.Healthy, "" }

func measureResync(ctx context.Context, s settings, _ string, r *bench.Report) error {
	const times = 20
	var spent time.Duration
	_, err := inNamespace(ctx, "resync", func(_ namespace, k *ipvs.Kernel) error {
		ledger := store.LedgerOf[ipvs.ServiceKey](store.InMemory(), "services")
		b := balance.New(balance.Standalone(k, alwaysHealthy{}, ledger, slog.New(slog.DiscardHandler)))
		b.SetDesired(desired(pool(s.pool), nil))
		if err := b.Sync(ctx); err != nil {
			return err
		}
		before := processorTime()
		for range times {
			if err := b.Sync(ctx); err != nil {
				return err
			}
		}
		spent = (processorTime() - before) / times
		return nil
	})
	if err != nil {
		return err
	}
	r.Add(fmt.Sprintf("a comparison of %d servers without a difference: processor time", s.pool), bench.Seconds, bench.Bound{},
		bench.Ours(spent.Seconds()))
	r.Add("  every "+drift.DefaultResyncInterval.String(), bench.Core, bench.Bound{Below: 0.01},
		bench.Ours(spent.Seconds()/drift.DefaultResyncInterval.Seconds()))
	return nil
}

// processorTime returns the processor time of this process, in user space and in the kernel.
func processorTime() time.Duration {
	var u unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
