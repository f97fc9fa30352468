package session

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Messages are in hex, from the type on, so that the expected bytes do not depend on the codec.
const (
	keepalive = "04"
	endOfRIB  = "02 0000 0000"
	// routerOpen is from AS 65000, with a hold time of 90 s, IPv4 unicast and four-octet AS numbers.
	routerOpen = "01 04 fde8 005a c0000201 0e 020c 0104 00010001 4104 0000fde8"
	// announceVIP has origin IGP, the path 65001 and the next hop 192.0.2.11.
	announceVIP = "02 0000 0014 400101 00 400206 0201 0000fde9 400304 c000020b 20 cb007164"
	withdrawVIP = "02 0005 20 cb007164 0000"
)

var vip = netip.MustParseAddr("203.0.113.100")

func testConfig() Config {
	v, self := spec.DefaultBGPPeer(), netip.MustParseAddr("192.0.2.11")
	v.Address, v.RemoteAS, v.LocalAS = netip.MustParseAddr("192.0.2.1"), 65000, 65001
	return Config{Peer: v, ID: self, NextHop: self, Log: slog.New(slog.DiscardHandler)}
}

// frame adds the marker and the length to a message.
func frame(t testing.TB, message string) []byte {
	t.Helper()
	body, err := hex.DecodeString(strings.ReplaceAll(message, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return append(binary.BigEndian.AppendUint16([]byte(strings.Repeat("\xff", 16)), uint16(18+len(body))), body...)
}

// router is the scripted far end of a session that announces vip. It needs a synctest bubble.
type router struct {
	t       *testing.T
	conn    net.Conn
	routes  atomic.Pointer[Routes]
	changed chan struct{}
	stop    context.CancelCauseFunc
	ended   chan error
}

// connect starts a session and skips its OPEN message.
func connect(t *testing.T) *router {
	t.Helper()
	ours, theirs := net.Pipe()
	ctx, stop := context.WithCancelCause(t.Context())
	r := &router{t: t, conn: theirs, changed: make(chan struct{}, 1), stop: stop, ended: make(chan error, 1)}
	r.routes.Store(&Routes{vip: {}})
	t.Cleanup(func() { _ = theirs.Close() })
	go func() {
		s := New(ours, testConfig())
		_, err := s.Establish(ctx)
		if err == nil {
			err = s.Run(ctx, func() Routes { return *r.routes.Load() }, r.changed)
		}
		s.Close(err)
		r.ended <- err
	}()
	r.next()
	return r
}

func establish(t *testing.T, open string) *router {
	t.Helper()
	r := connect(t)
	r.send(open)
	r.expect(keepalive)
	r.send(keepalive)
	r.expect(announceVIP, endOfRIB)
	return r
}

func (r *router) send(message string) {
	r.t.Helper()
	if _, err := r.conn.Write(frame(r.t, message)); err != nil {
		r.t.Fatal(err)
	}
}

// closed represents the end of the connection.
const closed = "EOF"

func (r *router) next() string {
	head := make([]byte, 18)
	if _, err := io.ReadFull(r.conn, head); err != nil {
		return err.Error()
	}
	body := make([]byte, int(binary.BigEndian.Uint16(head[16:]))-len(head))
	if _, err := io.ReadFull(r.conn, body); err != nil {
		return err.Error()
	}
	return hex.EncodeToString(body)
}

func (r *router) expect(messages ...string) {
	r.t.Helper()
	r.expectAfter(0, messages...)
}

// expectAfter reads messages, the last of which must take exactly that long.
func (r *router) expectAfter(d time.Duration, messages ...string) {
	r.t.Helper()
	start := time.Now()
	for _, want := range messages {
		if got := r.next(); got != strings.ReplaceAll(want, " ", "") {
			r.t.Fatalf("the router received %s, want %s", got, want)
		}
	}
	if took := time.Since(start); took != d {
		r.t.Fatalf("%q took %s, want %s", messages, took, d)
	}
}
