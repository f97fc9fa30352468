package probe

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

func newConnector(t *testing.T) *Connector {
	t.Helper()
	c, err := NewConnector()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// connectServer runs one round of a check with a new Connector, and returns the text for the user.
func connectServer(t *testing.T, timeout time.Duration, check ServerCheck) string {
	t.Helper()
	c := newConnector(t)
	over := make(chan error, 1)
	end, ok := c.Start(check, func(_ time.Time, err error) { over <- err })
	if !ok {
		return "not begun"
	}
	for deadline := time.Now().Add(timeout); ; {
		if err := c.Wait(min(time.Until(deadline), 10*time.Millisecond)); err != nil {
			t.Fatal(err)
		}
		select {
		case err := <-over:
			return text(err)
		default:
		}
		if time.Now().After(deadline) {
			end(TimeoutError{After: timeout})
			return text(<-over)
		}
	}
}

func TestConnectorLeavesOtherChecksToTheProber(t *testing.T) {
	t.Parallel()
	http := spec.DefaultHTTPCheck()
	for name, check := range map[string]ServerCheck{
		"expects":      {TCP: &spec.TCPCheck{Expect: "220 "}},
		"sends":        {TCP: &spec.TCPCheck{Send: "PING"}},
		"another kind": {HTTP: &http},
		"two kinds":    {TCP: &spec.TCPCheck{}, HTTP: &http},
		"a VIP":        {TCP: &spec.TCPCheck{}, VIP: webVIP},
		"a script":     {TCP: &spec.TCPCheck{}, Script: &ServerScript{Name: "db"}},
	} {
		check.Server = key("192.0.2.21:80")
		if got := connectServer(t, longTimeout, check); got != "not begun" {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestConnectorUsesTheAddressAndPortOfTheCheck(t *testing.T) {
	t.Parallel()
	remote := netip.MustParseAddrPort(serve(t, hangUp))
	port := int(remote.Port())
	check := ServerCheck{Server: key("[2001:db8::1]:0"), TCP: &spec.TCPCheck{Address: remote.Addr(), Port: &port}}
	if got := connectServer(t, longTimeout, check); got != "passed" {
		t.Error(got)
	}
}

func TestConnectorClosesItsConnections(t *testing.T) {
	t.Parallel()
	closed := make(chan error, 1)
	server := serve(t, func(c net.Conn) {
		_, err := io.ReadAll(c)
		closed <- err
	})
	c := newConnector(t)
	if _, ok := c.Start(ServerCheck{Server: key(server), TCP: &spec.TCPCheck{}}, func(time.Time, error) {}); !ok {
		t.Fatal("not begun")
	}
	if err := c.Wait(longTimeout); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-closed:
		if err != nil {
			t.Errorf("the server's end: %v", err) // such as a reset, which the server would log
		}
	case <-time.After(longTimeout):
		t.Error("the connection is still open")
	}
}

// The result and the timeout may come at the same time.
func TestConnectorReportsEachResultOnce(t *testing.T) {
	t.Parallel()
	server := serve(t, hangUp)
	c := newConnector(t)
	const rounds = 200
	results := make(chan error, 2*rounds)
	var cancels []func(error)
	for range rounds {
		end, _ := c.Start(
			ServerCheck{Server: key(server), TCP: &spec.TCPCheck{}},
			func(_ time.Time, err error) { results <- err },
		)
		cancels = append(cancels, end)
	}
	go func() {
		for _, end := range cancels {
			end(errors.New("ended"))
			end(errors.New("ended again"))
		}
	}()
	for deadline := time.Now().Add(longTimeout); !c.Idle() && time.Now().Before(deadline); {
		if err := c.Wait(time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
	for range rounds {
		if got := text(<-results); got != "passed" && got != "ended" {
			t.Error(got)
		}
	}
	time.Sleep(shortTimeout)
	if n := len(results); n != 0 {
		t.Errorf("%d results too many", n)
	}
}

func TestConnectorWakeInterruptsWait(t *testing.T) {
	t.Parallel()
	silent := ServerCheck{Server: key(probetest.Blackhole(t)), TCP: &spec.TCPCheck{}}
	for name, start := range map[string]bool{"with nothing to do": false, "while a server is silent": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newConnector(t)
			if start {
				end, _ := c.Start(silent, func(time.Time, error) {})
				defer end(errors.New("over"))
			}
			for range 3 { // before and during Wait
				go c.Wake()
				begin := time.Now()
				if err := c.Wait(time.Hour); err != nil {
					t.Error(err)
				}
				if took := time.Since(begin); took > longTimeout {
					t.Errorf("it woke up after %s", took)
				}
			}
		})
	}
}

func TestConnectorWaitsUntilTheTimeout(t *testing.T) {
	t.Parallel()
	c := newConnector(t)
	for _, d := range []time.Duration{-time.Second, 0, time.Microsecond, 5 * time.Millisecond, 100 * time.Millisecond} {
		begin := time.Now()
		if err := c.Wait(d); err != nil {
			t.Error(err)
		}
		if took := time.Since(begin); took < d-time.Millisecond || took > d+longTimeout {
			t.Errorf("%s instead of %s", took, d)
		}
	}
}

// Not parallel: it counts descriptors.
func TestConnectorClosesAllDescriptors(t *testing.T) {
	silent, dead, alive := probetest.Blackhole(t), probetest.ClosedPort(t), serve(t, hangUp)
	c := newConnector(t)
	descriptors := func() int {
		entries, err := os.ReadDir("/proc/self/fd")
		if err != nil {
			t.Fatal(err)
		}
		return len(entries)
	}
	before := descriptors()
	for range 20 {
		for _, server := range []string{silent, dead, alive, "255.255.255.255:80"} {
			end, _ := c.Start(ServerCheck{Server: key(server), TCP: &spec.TCPCheck{}}, func(time.Time, error) {})
			if err := c.Wait(time.Millisecond); err != nil {
				t.Fatal(err)
			}
			end(errors.New("over"))
		}
	}
	for deadline := time.Now().Add(longTimeout); descriptors() > before; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d descriptors before, %d after", before, descriptors())
		}
	}
	if diff := cmp.Diff(0, len(c.attempts)); diff != "" {
		t.Errorf("attempts (-want +got):\n%s", diff)
	}
}

func TestConnectorReportsWhyItCannotConnect(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		check ServerCheck
		want  string
	}{
		"to everybody":                  {ServerCheck{Server: key("255.255.255.255:80")}, "network is unreachable"},
		"from an address of others":     {ServerCheck{Server: key("127.0.0.1:80"), Source: "192.0.2.99"}, "the source 192.0.2.99 is not an address of this director"},
		"from an interface of others":   {ServerCheck{Server: key("127.0.0.1:80"), Source: "eth99"}, "the source eth99 is not an interface of this director"},
		"from an address, to a closed":  {ServerCheck{Server: key(probetest.ClosedPort(t)), Source: "127.0.0.2"}, "connection refused"},
		"from an address, to an opened": {ServerCheck{Server: key(serve(t, hangUp)), Source: "127.0.0.2"}, "passed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tt.check.TCP = &spec.TCPCheck{}
			if diff := cmp.Diff(tt.want, connectServer(t, longTimeout, tt.check)); diff != "" {
				t.Errorf("reason (-want +got):\n%s", diff)
			}
		})
	}
}
