package lab

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Dnsmasq serves the addresses of one name on a host, and forwards nothing.
type Dnsmasq struct {
	Host *Host
	// Dir receives its files.
	Dir, Name string
	process   *exec.Cmd
}

// Serve replaces the addresses, and starts dnsmasq unless it is running. Without addresses, the response is empty.
func (d *Dnsmasq) Serve(ctx context.Context, addresses ...netip.Addr) error {
	var hosts strings.Builder
	for _, address := range addresses {
		fmt.Fprintln(&hosts, address, d.Name)
	}
	file := filepath.Join(d.Dir, "dnsmasq.hosts")
	if err := os.WriteFile(file, []byte(hosts.String()), 0o600); err != nil {
		return err
	}
	if d.process != nil {
		return d.process.Process.Signal(syscall.SIGHUP)
	}
	process := d.Host.Command(ctx, "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--user=root",
		"--group=root", "--pid-file=", "--log-facility=-", "--local=/"+d.Name+"/", "--txt-record="+d.Name+",exists", "--addn-hosts="+file)
	if err := process.Start(); err != nil {
		return err
	}
	d.process = process
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		conn, err := d.Host.DialContext(ctx, "tcp4", "127.0.0.1:53")
		if err == nil {
			return conn.Close()
		}
		if time.Since(began) > time.Minute {
			return fmt.Errorf("dnsmasq has not started: %w", err)
		}
	}
}

// Stop kills dnsmasq if it is running.
func (d *Dnsmasq) Stop() {
	if d.process != nil {
		_, _ = d.process.Process.Kill(), d.process.Wait() // it has no state to lose
		d.process = nil
	}
}

// Consecutive returns n addresses, starting with first.
func Consecutive(first netip.Addr, n int) (all []netip.Addr) {
	for ; len(all) < n; first = first.Next() {
		all = append(all, first)
	}
	return all
}
