package differentialtest

import (
	"bufio"
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// oracle runs keepalived on an isolated host.
type oracle struct{ host *lab.Host }

func newOracle(t *testing.T) *oracle {
	t.Helper()
	network := lab.Start(t)
	h := network.Host(t, "director", networks["eth0"]+"11/24", "2001:db8::11/64")
	for _, name := range []string{"eth1", "eth2"} {
		if err := h.PlugInto(lab.Start(t), name, netip.MustParsePrefix(networks[name]+"11/24")); err != nil {
			t.Fatal(err)
		}
	}
	return &oracle{h}
}

// run returns what keepalived makes of a file, and whether it accepts the file.
func (o *oracle) run(t *testing.T, file string, balances bool) (facts, bool) {
	t.Helper()
	f := facts{}
	if !balances {
		log, accepted := o.dump(t, file, "--vrrp", "VRRP sockpool: ")
		for _, name := range all(log, `Use VMAC, i/f name ([^,]+),`) {
			o.output(t, "ip", "link", "delete", name)
		}
		f.addRouting(log)
		return f, accepted
	}
	log, accepted := o.dump(t, file, "--check", "Activating BFD healthchecker")
	f.addBalancing(log, o.output(t, "ipvsadm", "--save", "--numeric"))
	o.output(t, "ipvsadm", "--clear")
	return f, accepted
}

// dump starts one of keepalived's daemons, and kills it at the first line that it logs after its configuration dump.
// By then it has filled the IPVS table. It has held no election and run no check.
func (o *oracle) dump(t *testing.T, file, daemon, last string) (log string, complete bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	dir := t.TempDir()
	cmd := exec.CommandContext(ctx, "keepalived", daemon, "--dont-fork", "--dont-respawn", "--no-syslog", "--log-console", "--log-detail", "--dump-conf",
		"--use-file", file, "--pid", filepath.Join(dir, "main"), "--vrrp_pid", filepath.Join(dir, "vrrp"), "--checkers_pid", filepath.Join(dir, "check"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	output, err := cmd.StderrPipe()
	if err == nil {
		err = o.host.Do(cmd.Start)
	}
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	rejected := false
	for lines := bufio.NewScanner(output); !complete && !rejected && lines.Scan(); {
		fmt.Fprintln(&b, lines.Text())
		complete, rejected = strings.Contains(lines.Text(), last), strings.Contains(lines.Text(), ": Stopped")
	}
	_ = cmd.Cancel() // it may have exited
	_ = cmd.Wait()
	if !complete && !rejected {
		t.Fatalf("keepalived neither dumped nor rejected its configuration:\n%s", &b)
	}
	// The parent process logs one line during the dump, possibly in the middle of another line.
	const timestamp, started = `\w{3} \w{3} [ \d]\d [\d:]{8} \d{4}: `, "Startup complete"
	log = pattern(timestamp).ReplaceAllString(pattern(timestamp+started+"\n").ReplaceAllString(b.String(), ""), "")
	if strings.Contains(log, started) {
		return o.dump(t, file, daemon, last)
	}
	return log, complete
}

func (o *oracle) output(t *testing.T, program string, args ...string) string {
	t.Helper()
	var output []byte
	if err := o.host.Do(func() (err error) {
		output, err = exec.CommandContext(t.Context(), program, args...).CombinedOutput()
		return err
	}); err != nil {
		t.Fatalf("%s %s: %v\n%s", program, args, err, output)
	}
	return string(output)
}
