package machinetest

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// slowModprobe is a modprobe that runs until the file end exists, for 10 s at most.
const slowModprobe = `#!/bin/sh
cd %s && touch loading
for n in $(seq 100); do
	[ -e end ] && echo ended >result && exit 1
	sleep 0.1
done
echo gave up >result
`

// The kernel holds its lock on IPVS while it loads a scheduler, even for another program. The process that reads the
// table also sends adverts, which must not wait for the lock.
func TestProcessRunsOnWhileAnotherLoadsAScheduler(t *testing.T) {
	host := lab.Start(t).Host(t, "director", "192.0.2.11/24")
	kernel := ipvs.NewKernel(ipvs.KernelConfig{Namespace: "/run/netns/" + host.Namespace()})
	defer func() { _ = kernel.Close() }()
	web := ipvs.AddressKey(ipvs.TCP, netip.MustParseAddrPort("192.0.2.100:80"))
	if _, err := kernel.Apply(t.Context(),
		[]ipvs.Op{{Action: ipvs.AddService, Service: web, Options: ipvs.Options{Scheduler: "rr"}}}); err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	file := func(name string) string { return filepath.Join(dir, name) }
	exists := func(name string) bool { _, err := os.Stat(file(name)); return err == nil }
	if err := os.WriteFile(file("modprobe"), fmt.Appendf(nil, slowModprobe, dir), 0o700); err != nil {
		t.Fatal(err)
	}
	const setting = "/proc/sys/kernel/modprobe"
	before, err := os.ReadFile(setting)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.WriteFile(setting, before, 0) }()
	if err := os.WriteFile(setting, []byte(file("modprobe")), 0); err != nil {
		t.Fatal(err)
	}
	other := make(chan string)
	go func() {
		_, err := host.Output(t.Context(), "ipvsadm", "-A", "-t", "192.0.2.101:80", "-s", "nosuch")
		other <- fmt.Sprint(err)
	}()
	lab.Eventually(t, "the scheduler is being loaded", func() bool { return exists("loading") })

	read := make(chan error, 1)
	go func() {
		_, _, err := kernel.Read(t.Context())
		read <- err
	}()
	for range 5 {
		time.Sleep(50 * time.Millisecond)
		runtime.GC() // it waits for every thread that Go does not know to be in a system call
	}
	select {
	case err := <-read:
		t.Errorf("the table was read before the scheduler was loaded: %v", err)
	default:
	}
	if err := os.WriteFile(file("end"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "the loading has ended", func() bool { return exists("result") })
	if result, err := os.ReadFile(file("result")); strings.TrimSpace(string(result)) != "ended" {
		t.Errorf("the loading %s, %v: the process could not end it", result, err)
	}
	if err := <-read; err != nil {
		t.Error(err)
	}
	<-other
}
