package detour

import (
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockdiag"
)

func TestDrainsShareAListThatIsFreshEnough(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		own, other := netip.MustParseAddrPort("192.0.2.1:80"), netip.MustParseAddrPort("192.0.2.2:80")
		vips := map[netip.Addr]bool{own.Addr(): true}

		var lists int
		var failure error
		c := census{list: func() (connections, error) {
			lists++
			time.Sleep(100 * time.Millisecond)
			return connections{sockets: []sockdiag.Socket{{Local: other}, {Local: own}}}, failure
		}}

		wantLists := func(want int, read func(map[netip.Addr]bool) (connections, error)) {
			t.Helper()
			found, err := read(vips)
			if lists != want || !errors.Is(err, failure) || len(found.sockets) != 1 || found.sockets[0].Local != own {
				t.Fatalf("got %v and %v after %d lists, want %d lists", found.sockets, err, lists, want)
			}
		}

		noting := time.Now().Add(-time.Millisecond)
		sinceNoting := func(vips map[netip.Addr]bool) (connections, error) { return c.since(noting, vips) }
		wantLists(1, sinceNoting)
		wantLists(1, sinceNoting)
		wantLists(1, c.recent)

		// A list that was already under way may have missed a connection.
		noting = time.Now().Add(-time.Millisecond)
		wantLists(2, sinceNoting)

		time.Sleep(maxLag)
		failure = errors.New("no list")
		wantLists(3, c.recent)
		wantLists(4, c.recent)
		wantLists(5, sinceNoting)
	})
}
