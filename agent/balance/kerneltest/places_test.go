package kerneltest

import (
	"errors"
	"net/netip"
	"regexp"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// hashing is a service of many servers to which mh hashes clients. All but one are healthy.
func hashing(servers int) (desired spec.Desired, results map[string]spec.Health) {
	desired, results = web(), map[string]spec.Health{}
	v := desired.VirtualServers["web"]
	v.Scheduler, v.SchedulerFlags = "mh", []string{"mh-fallback", "mh-port"}
	desired.VirtualServers["web"] = v
	desired.RealServers["web"] = map[netip.AddrPort]spec.RealServer{}
	for i := range servers {
		server := netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(150 + i)}), 80)
		desired.RealServers["web"][server] = spec.RealServer{Weight: 1}
		results[server.String()] = spec.Healthy
	}
	results["192.0.2.160:80"] = spec.Unhealthy
	return desired, results
}

// Two directors with the same servers and the same verdicts send each client to the same server, regardless of their
// history.
func TestMaglevHashing_DirectorsAgreeRegardlessOfHistory(t *testing.T) {
	const clients, servers = 250, 64
	n := lab.Start(t)
	client := n.Host(t, "client", "192.0.2.1/24")
	desired, results := hashing(servers)

	// One has had its servers in the wrong order, and the one that fails was healthy.
	old := newDirectorAt(t, n, "old", "192.0.2.11/24")
	before := map[string]spec.Health{}
	for server := range results {
		if server > "192.0.2.180" {
			before[server] = spec.Healthy
		}
	}
	old.checks.set(before)
	old.sync(desired)
	before = map[string]spec.Health{}
	for server := range results {
		before[server] = spec.Healthy
	}
	old.checks.set(before)
	old.sync(desired)
	old.checks.set(results)
	old.sync(desired)

	// The other one starts fresh.
	fresh := newDirectorAt(t, n, "fresh", "192.0.2.12/24")
	fresh.checks.set(results)
	fresh.sync(desired)

	chosen := func(d *director, via string) map[string]string {
		if err := d.host.AddAddress(netip.MustParsePrefix("192.0.2.100/32")); err != nil {
			t.Fatal(err)
		}
		if _, err := client.Output(t.Context(), "ip", "route", "replace", "192.0.2.100/32", "via", via); err != nil {
			t.Fatal(err)
		}
		for port := 20000; port < 20000+clients; port++ {
			if err := client.Do(func() error { return knock(port) }); err != nil {
				t.Fatal(err)
			}
		}
		servers := map[string]string{}
		for deadline := time.Now().Add(20 * time.Second); len(servers) < clients && time.Now().Before(deadline); {
			for _, entry := range regexp.MustCompile(`192\.0\.2\.1:(\d+) +192\.0\.2\.100:80 +(\S+)`).FindAllStringSubmatch(d.ipvsadm("-Lnc"), -1) {
				servers[entry[1]] = entry[2]
			}
		}
		return servers
	}
	first, second := chosen(old, "192.0.2.11"), chosen(fresh, "192.0.2.12")
	if len(first) != clients {
		t.Errorf("%d of %d clients were seen", len(first), clients)
	}
	if diff := cmp.Diff(first, second); diff != "" {
		t.Errorf("servers of clients, by their ports (-old +fresh):\n%s", diff)
	}
}

// knock sends the first packet of a connection from a port without waiting for a response.
func knock(port int) error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	err = unix.Bind(socket, &unix.SockaddrInet4{Port: port})
	if err == nil {
		err = unix.Connect(socket, &unix.SockaddrInet4{Port: 80, Addr: [4]byte{192, 0, 2, 100}})
	}
	if errors.Is(err, unix.EINPROGRESS) {
		err = nil
	}
	return errors.Join(err, unix.Close(socket))
}
