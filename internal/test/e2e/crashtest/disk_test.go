package crashtest

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// smallDisk installs a director whose state is on a file system of 1 MiB, and returns its mount point.
func smallDisk(t *testing.T) (*director.Director, string) {
	t.Helper()
	dir := t.TempDir()
	disk := filepath.Join(dir, "d1", "state")
	if err := os.MkdirAll(disk, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=1m,mode=0700"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(disk, 0); err != nil {
			t.Error(err)
		}
	})
	return install(t, dir), disk
}

func call(t *testing.T, d *director.Director, method, path, body string) (int, string) {
	t.Helper()
	status, response, err := d.Call(t.Context(), method, path, body)
	if err != nil {
		t.Fatal(err)
	}
	return status, response
}

func putService(t *testing.T, d *director.Director) {
	t.Helper()
	if status, response := call(t, d, http.MethodPut, "/v1/virtual-servers/web",
		`{"address":"192.0.2.100","port":80,"scheduler":"wrr","forwarding_method":"nat"}`); status != http.StatusCreated {
		t.Fatal(status, response)
	}
}

func TestWriteToAFullDiskChangesNothing(t *testing.T) {
	d, disk := smallDisk(t)
	d.MustStart(t)
	putService(t, d)
	fill(t, filepath.Join(disk, "fill"))
	refused := 0
	for n := range 400 { // the file has some pages to spare
		status, response := call(t, d, http.MethodPut,
			fmt.Sprintf("/v1/virtual-servers/web/real-servers/192.0.2.21:%d", 1000+n), `{"weight":1}`)
		if status == http.StatusCreated {
			continue
		}
		if status != http.StatusInsufficientStorage || !strings.Contains(response, "free disk space and try again") {
			t.Fatalf("answered %d: %s", status, response)
		}
		refused++
		break
	}
	if refused == 0 {
		t.Fatal("the disk was never full")
	}
	if diff := cmp.Diff(onDisk(t, d), inKernel(t, d)); diff != "" {
		t.Errorf("(-disk +kernel):\n%s", diff)
	}
	if status, response := call(t, d, http.MethodGet, "/readyz", ""); status != http.StatusOK ||
		!strings.Contains(response, "warning: no change can be stored: there is no room for ") {
		t.Errorf("/readyz answered %d: %s", status, response)
	}

	before := onDisk(t, d)
	if err := d.Upgrade(t.Context()); err == nil || !strings.Contains(err.Error(), "free disk space and try again") {
		t.Errorf("an upgrade, which copies the state, ended with %v", err)
	}
	if diff := cmp.Diff(before, onDisk(t, d)); diff != "" {
		t.Errorf("after the upgrade that was refused (-want +got):\n%s", diff)
	}
	if err := d.Kill(); err != nil {
		t.Fatal(err)
	}
	d.MustStart(t) // on the full disk
	if diff := cmp.Diff(before, onDisk(t, d)); diff != "" {
		t.Errorf("after the restart (-want +got):\n%s", diff)
	}
	if err := os.Remove(filepath.Join(disk, "fill")); err != nil {
		t.Fatal(err)
	}
	if status, response := call(t, d, http.MethodPut, "/v1/virtual-servers/web/real-servers/192.0.2.22:80",
		`{"weight":1}`); status != http.StatusCreated {
		t.Errorf("with room again it answered %d: %s", status, response)
	}
	lab.Eventually(t, "nothing is wrong any more", func() bool {
		_, response := call(t, d, http.MethodGet, "/readyz", "")
		return response == "ok\n"
	})
}

// fill writes a file that takes all free space of its file system.
func fill(t *testing.T, path string) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	for size := 64 << 10; size > 0; {
		if _, err := f.Write(make([]byte, size)); errors.Is(err, syscall.ENOSPC) {
			size /= 2
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

func TestReadOnlyStateDirectoryIsReported(t *testing.T) {
	d, disk := smallDisk(t)
	d.MustStart(t)
	putService(t, d)
	if err := d.Stop(); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("", disk, "", syscall.MS_REMOUNT|syscall.MS_RDONLY, ""); err != nil {
		t.Fatal(err)
	}
	if err := d.Start(t.Context()); err == nil || !strings.Contains(err.Error(), "is on a read-only file system") {
		t.Errorf("error %v", err)
	}
	if err := syscall.Mount("", disk, "", syscall.MS_REMOUNT, "size=1m,mode=0700"); err != nil {
		t.Fatal(err)
	}
	d.MustStart(t)
}

// virtualAddresses are the addresses of the virtual routers that putRouters configures.
const virtualAddresses = "192.0.2.100 192.0.2.101"

// putRouters puts two virtual routers and waits until they are active: one whose address is on the interface itself,
// and one with a virtual MAC.
func putRouters(t *testing.T, d *director.Director) {
	t.Helper()
	for name, body := range map[string]string{
		"web": `{"virtual_router_id":51,"interface":"eth0","advertisement_interval":"100ms",` +
			`"virtual_addresses":["192.0.2.100/24"]}`,
		"mac": `{"virtual_router_id":52,"interface":"eth0","advertisement_interval":"100ms",` +
			`"virtual_mac":true,"virtual_addresses":["192.0.2.101/24"]}`,
	} {
		if status, response := call(t, d, http.MethodPut, "/v1/vrrp-instances/"+name,
			body); status != http.StatusCreated {
			t.Fatal(status, response)
		}
	}
	lab.Eventually(t, "both routers are active", func() bool { return addresses(t, d) == virtualAddresses })
}

// addresses returns which of the virtual addresses are on an interface that is up.
func addresses(t *testing.T, d *director.Director) string {
	t.Helper()
	text, err := d.Host.Output(t.Context(), "ip", "-o", "-4", "addr", "show", "up")
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, a := range strings.Fields(virtualAddresses) {
		if strings.Contains(text, " "+a+"/") {
			found = append(found, a)
		}
	}
	return strings.Join(found, " ")
}

func wantAddresses(t *testing.T, d *director.Director, when string) {
	t.Helper()
	if got := addresses(t, d); got != virtualAddresses {
		t.Errorf("%s the director has %q of %q", when, got, virtualAddresses)
	}
}

// The kernel keeps forwarding while the state is damaged. The agent recovers as soon as a backup is restored.
func TestDamagedStateKeepsTheKernelUnchangedUntilRestore(t *testing.T) {
	testmark.Long(t)
	dir := t.TempDir()
	d := install(t, dir)
	d.MustStart(t)
	putService(t, d)
	if status, response := call(t, d, http.MethodPut, "/v1/virtual-servers/web/real-servers/192.0.2.21:80",
		`{"weight":7}`); status != http.StatusCreated {
		t.Fatal(status, response)
	}
	putRouters(t, d)
	status, backup := call(t, d, http.MethodGet, "/v1/backup", "")
	if status != http.StatusOK {
		t.Fatal(status, backup)
	}
	if err := d.Kill(); err != nil {
		t.Fatal(err)
	}
	want := weights{"192.0.2.21:80": 7}
	state := filepath.Join(dir, "d1", "state", "state.db")
	data, err := os.ReadFile(state)
	if err != nil {
		t.Fatal(err)
	}
	clear(data[2*os.Getpagesize():]) // all but the two meta pages
	if err := os.WriteFile(state, data, 0o600); err != nil {
		t.Fatal(err)
	}

	degraded := make(chan error, 1)
	go func() { degraded <- d.Start(t.Context()) }() // returns when it is ready
	lab.Eventually(t, "it says that it is degraded", func() bool {
		status, response, err := d.Call(t.Context(), http.MethodGet, "/readyz", "")
		return err == nil && status == http.StatusServiceUnavailable && strings.Contains(response, "degraded")
	})
	if status, response := call(t, d, http.MethodPut, "/v1/virtual-servers/web/real-servers/192.0.2.21:80",
		`{"weight":1}`); status != http.StatusServiceUnavailable {
		t.Errorf("a write was answered %d: %s", status, response)
	}
	if diff := cmp.Diff(want, inKernel(t, d)); diff != "" {
		t.Errorf("the kernel's table (-want +got):\n%s", diff)
	}
	wantAddresses(t, d, "while it is degraded")

	file := filepath.Join(dir, "backup")
	if err := os.WriteFile(file, []byte(backup), 0o600); err != nil {
		t.Fatal(err)
	}
	text, err := d.Host.Output(t.Context(), lab.Program("lvs-agent"), "restore", "--config",
		filepath.Join(dir, "d1", "agent.hcl"), "--from", file)
	if err != nil {
		t.Fatal(text, err)
	}
	if err := <-degraded; err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "restored it is active", func() bool { return addresses(t, d) == virtualAddresses })
	if diff := cmp.Diff(want, onDisk(t, d)); diff != "" {
		t.Errorf("restored (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(want, inKernel(t, d)); diff != "" {
		t.Errorf("the kernel's table (-want +got):\n%s", diff)
	}
}
