package wiretest

import (
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// silentServer checks a server that receives datagrams and never responds. It returns the check's status.
func silentServer(t *testing.T, director, server *lab.Host, address string) func() spec.CheckScriptStatus {
	t.Helper()
	var socket net.PacketConn
	if err := server.Do(func() (err error) { socket, err = net.ListenPacket("udp", ":514"); return err }); err != nil {
		t.Fatal(err)
	}

	checker := check.New(check.Standalone(proberOn(director)))
	checker.Set(spec.Desired{CheckScripts: map[string]spec.CheckScript{"udp": {
		Probes:   spec.Probes{UDP: &spec.UDPCheck{Address: netip.MustParseAddr(address), Port: new(514)}},
		Interval: spec.Duration(2 * time.Second), Timeout: spec.Duration(time.Second), Rise: 1, Fall: 3,
	}}})

	var running sync.WaitGroup
	running.Go(func() { _ = checker.Run(t.Context()) })
	t.Cleanup(func() { running.Wait(); _ = socket.Close() })

	status := func() spec.CheckScriptStatus { return checker.Scripts()["udp"] }
	lab.Eventually(t, "the check passes", func() bool { return status().Passing })
	return status
}

func TestSilentUDPServerFailsWhileItIsOff(t *testing.T) {
	t.Parallel()
	for address, length := range map[string]string{"192.0.2.21": "/24", "2001:db8::21": "/64"} {
		t.Run(address, func(t *testing.T) {
			t.Parallel()
			director, server := pair(t)
			status := silentServer(t, director, server, address)

			run(t, server, "ip", "address", "del", address+length, "dev", "eth0")
			run(t, director, "ip", "neighbor", "flush", "all")
			lab.Eventually(t, "the check fails", func() bool { return !status().Passing })
			if got := status().Reason; got != "no route to host" {
				t.Errorf("the reason is %q", got)
			}

			run(t, server, "ip", "address", "add", address+length, "dev", "eth0", "nodad")
			lab.Eventually(t, "the check passes again", func() bool { return status().Passing })
		})
	}
}
