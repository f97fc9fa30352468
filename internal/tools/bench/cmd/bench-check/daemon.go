package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// keepalived writes a file with which keepalived checks once a second, and takes a server out after three failures. It
// returns the command line.
func keepalived(dir string, servers []netip.AddrPort) (argv []string, err error) {
	var config strings.Builder
	config.WriteString("virtual_server 192.0.2.100 80 {\n lb_algo rr\n lb_kind NAT\n protocol TCP\n delay_loop 1\n")
	for _, server := range servers {
		fmt.Fprintf(&config, " real_server %s %d {\n  weight 1\n  TCP_CHECK {\n   connect_timeout 1\n   retry 2\n   "+
			"delay_before_retry 1\n  }\n }\n", server.Addr(), server.Port())
	}
	config.WriteString("}\n")
	file := filepath.Join(dir, "keepalived.conf")
	if err := os.WriteFile(file, []byte(config.String()), 0o600); err != nil {
		return nil, err
	}
	return []string{
		"keepalived", "--dont-fork", "--no-syslog", "--check", "--use-file", file,
		"--pid", filepath.Join(dir, "keepalived.pid"), "--checkers_pid", filepath.Join(dir, "checkers.pid"),
	}, nil
}

// lvsAgent writes the configuration and the state of an agent that checks in the same way. It returns the command line.
func (s settings) lvsAgent(dir string, servers []netip.AddrPort) (argv []string, err error) {
	v := everySecond()
	v.Fall, v.TCP = 3, &spec.TCPCheck{}
	return s.agentWithCheck(dir, servers, v)
}

// agentSocket is where the agent that is configured in dir listens.
func agentSocket(dir string) string { return filepath.Join(dir, "socket") }

// agentWithCheck is like lvsAgent, for any health check.
func (s settings) agentWithCheck(dir string, servers []netip.AddrPort, v spec.HealthCheck) (argv []string, err error) {
	service := spec.DefaultVirtualServer()
	service.Address, service.Port, service.Recommended = netip.MustParseAddr("192.0.2.100"), 80, true
	service.Scheduler, service.ForwardingMethod, service.HealthCheck = "rr", spec.NAT, &v
	d := spec.Desired{}.Clone()
	d.VirtualServers["web"] = service
	for _, server := range servers {
		d.RealServers.Put(spec.ServerKey{VirtualServer: "web", Address: server}, spec.DefaultRealServer())
	}
	if err := bench.WriteState(filepath.Join(dir, "state.db"), d); err != nil {
		return nil, err
	}
	file := filepath.Join(dir, "agent.hcl")
	text := fmt.Sprintf("listen = %q\nstate_dir = %q\nname = \"bench\"\non_stop = \"release\"\n", "unix://"+
		agentSocket(dir), dir)
	return []string{s.agent, "run", "--config", file}, os.WriteFile(file, []byte(text), 0o600)
}

// daemon is a running keepalived or lvs-agent.
type daemon struct {
	cmd    *exec.Cmd
	kernel *ipvs.Kernel
	log    *os.File
}

// launch runs a daemon without waiting for it.
func launch(ctx context.Context, dir string, argv []string) (*daemon, error) {
	log, err := os.Create(filepath.Join(dir, filepath.Base(argv[0])+".log"))
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(err, log.Close())
	}
	return &daemon{cmd: cmd, kernel: ipvs.NewKernel(ipvs.KernelConfig{}), log: log}, nil
}

// withLog adds the end of the daemon's log to an error.
func (d *daemon) withLog(err error) error {
	log, _ := os.ReadFile(d.log.Name())
	return fmt.Errorf("%w; log:\n%s", err, log[max(0, len(log)-2000):])
}

// start runs a daemon, and returns when that many servers are in the table.
func start(ctx context.Context, dir string, servers int, argv []string) (*daemon, error) {
	d, err := launch(ctx, dir, argv)
	if err != nil {
		return nil, err
	}
	for {
		served, err := d.served(ctx)
		if err == nil && unix.Kill(d.cmd.Process.Pid, 0) != nil {
			err = errors.New("it ended")
		}
		if err != nil {
			return nil, d.withLog(errors.Join(err, d.stop()))
		}
		if len(served) == servers {
			return d, nil
		}
		if err := pause(ctx, 500*time.Millisecond); err != nil {
			return nil, errors.Join(err, d.stop())
		}
	}
}

// served returns the servers that receive new connections.
func (d *daemon) served(ctx context.Context) (map[netip.AddrPort]bool, error) {
	table, _, err := d.kernel.Read(ctx)
	served := map[netip.AddrPort]bool{}
	for _, service := range table {
		for at, destination := range service.Destinations {
			if destination.Weight > 0 {
				served[at] = true
			}
		}
	}
	return served, err
}

// usage returns what the daemon has used so far.
func (d *daemon) usage() bench.Usage { return bench.UsageOf(d.cmd.Process.Pid) }

// stop stops the daemon, which empties the table.
func (d *daemon) stop() error {
	_ = d.cmd.Process.Signal(syscall.SIGTERM)
	_ = d.cmd.Wait() // it was signaled, so ignore the exit status
	return errors.Join(d.kernel.Close(), d.log.Close())
}
