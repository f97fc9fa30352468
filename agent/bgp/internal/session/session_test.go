package session

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func run(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func TestOpenOfARestartingDirectorInAFourOctetAS(t *testing.T) {
	c := testConfig()
	c.Peer.LocalAS, c.Peer.GracefulRestart, c.Restarting, c.Hostname = 4200000000, spec.Duration(30*time.Second), true, "d1"
	open, err := c.Open()
	if err != nil {
		t.Fatal(err)
	}
	want := frame(t, "01 04 5ba0 0009 c000020b 20 021e 0104 00010001 4104 fa56ea00 0200 0600 4904 026431 00 4006 801e 00010180")
	if got, err := open.Serialize(); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %x, %v; want %x", got, err, want)
	}
}

func TestInvalidOpenIsRejected(t *testing.T) {
	for name, tt := range map[string]struct{ message, want string }{
		"wrong AS":     {strings.ReplaceAll(routerOpen, "fde8", "fdf0"), "03 0202"},
		"identifier 0": {strings.Replace(routerOpen, "c0000201", "00000000", 1), "03 0203"},
		"hold time 2":  {strings.Replace(routerOpen, "005a", "0002", 1), "03 0206"},
		"truncated":    {"01 04", "03 0102 0014"},
		"unknown type": {"09", "03 0103 09"},
		"keepalive":    {keepalive, "03 0501 04"},
		"update":       {endOfRIB, "03 0501 02"},
	} {
		run(t, name, func(t *testing.T) {
			r := connect(t)
			r.send(tt.message)
			r.expect(tt.want)
		})
	}
}

func TestHandshake(t *testing.T) {
	run(t, "no OPEN", func(t *testing.T) { connect(t).expectAfter(responseTimeout, "03 0400") })
	run(t, "no KEEPALIVE", func(t *testing.T) {
		r := connect(t)
		r.send(routerOpen)
		r.expectAfter(9*time.Second, keepalive, "03 0400")
	})
	run(t, "UPDATE before KEEPALIVE", func(t *testing.T) {
		r := connect(t)
		r.send(routerOpen)
		r.expect(keepalive)
		r.send(endOfRIB)
		r.expect("03 0502 02")
	})
	run(t, "the router's reason outranks a failed write", func(t *testing.T) {
		r := connect(t)
		r.send(routerOpen)
		r.send("03 0202")
		_ = r.conn.Close()
		err := <-r.ended
		if n, ok := errors.AsType[*Notification](err); !ok || !n.Received || n.Code != 2 || n.Subcode != 2 {
			t.Errorf("the session ended with %v", err)
		}
	})
	run(t, "a router with only IPv6 gets no IPv4 routes", func(t *testing.T) {
		r := connect(t)
		r.send(strings.Replace(routerOpen, "00010001", "00020001", 1))
		r.expect(keepalive)
		r.send(keepalive)
		r.expectAfter(3*time.Second, keepalive)
	})
	run(t, "an unknown capability is ignored", func(t *testing.T) {
		establish(t, strings.Replace(routerOpen, "0e 020c", "11 020f f00100", 1))
	})
}

func TestTimers(t *testing.T) {
	for name, message := range map[string]string{"KEEPALIVE": keepalive, "UPDATE": announceVIP, "malformed UPDATE": "02 ffff ffff"} {
		run(t, name+" restarts the shorter hold time", func(t *testing.T) {
			r := establish(t, strings.Replace(routerOpen, "005a", "0006", 1))
			r.expectAfter(4*time.Second, keepalive, keepalive)
			time.Sleep(time.Second)
			r.send(message)
			r.expectAfter(6*time.Second, keepalive, keepalive, keepalive, "03 0400")
		})
	}
	run(t, "hold time 0 disables them", func(t *testing.T) {
		r := establish(t, strings.Replace(routerOpen, "005a", "0000", 1))
		r.send(keepalive)
		time.AfterFunc(time.Hour, func() { r.stop(nil) })
		r.expectAfter(time.Hour, closed)
	})
}

func TestEstablishedSession(t *testing.T) {
	run(t, "sends only differences", func(t *testing.T) {
		r := establish(t, routerOpen)
		r.changed <- struct{}{}
		synctest.Wait()
		r.routes.Store(&Routes{})
		r.changed <- struct{}{}
		r.expect(withdrawVIP)
	})
	run(t, "responds to a route refresh of its family", func(t *testing.T) {
		r := establish(t, routerOpen)
		r.send("05 0002 00 01")
		r.expectAfter(3*time.Second, keepalive)
		r.send("05 0001 00 01")
		r.expect(announceVIP)
	})
	run(t, "rejects a second OPEN", func(t *testing.T) {
		r := establish(t, routerOpen)
		r.send(routerOpen)
		r.expect("03 0503 01")
	})
	run(t, "does not respond to a NOTIFICATION", func(t *testing.T) {
		r := establish(t, routerOpen)
		r.send("03 0602")
		r.expect(closed)
	})
	run(t, "sends the cause of a stop, and lets the router close first", func(t *testing.T) {
		r := establish(t, routerOpen)
		r.stop(&Notification{Code: 6, Subcode: 3})
		r.expect("03 0603")
		r.expectAfter(closeTimeout, closed)
	})
	run(t, "sends pending withdrawals and no NOTIFICATION before a restart", func(t *testing.T) {
		r := establish(t, routerOpen)
		r.routes.Store(&Routes{})
		r.stop(nil)
		r.expect(withdrawVIP, closed)
	})
}

func TestRouterThatStopsReadingBlocksNothing(t *testing.T) {
	for name, tt := range map[string]struct{ stopAfter, want time.Duration }{
		"the session fails": {time.Hour, 9 * time.Second},
		"a stop returns":    {time.Second, time.Second + closeTimeout},
	} {
		run(t, name, func(t *testing.T) {
			r, start := establish(t, routerOpen), time.Now()
			r.routes.Store(&Routes{})
			r.changed <- struct{}{}
			time.AfterFunc(tt.stopAfter, func() { r.stop(nil) })
			if err := <-r.ended; time.Since(start) != tt.want {
				t.Errorf("ended after %s with %v, want %s", time.Since(start), err, tt.want)
			}
		})
	}
}

// No input may panic, because that would stop the whole agent.
func FuzzRead(f *testing.F) {
	for _, message := range []string{routerOpen, extendedOpen, keepalive, announceVIP, "03 0602 02 6869", "03 0602 ff 68", "05 0001 00 01"} {
		f.Add(frame(f, message))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		input := bytes.NewReader(data)
		message, err := Read(input)
		if err != nil {
			return
		}
		if consumed := len(data) - input.Len(); consumed != int(message.Header.Len) {
			t.Errorf("consumed %d bytes of a message of %d", consumed, message.Header.Len)
		}
		switch body := message.Body.(type) {
		case *bgp.BGPOpen:
			_, _ = testConfig().Negotiate(body)
		case *bgp.BGPNotification:
			_ = Received(body).Error() + Received(body).Communication()
		}
	})
}
