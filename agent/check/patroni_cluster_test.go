package check

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

// unlockedPatroni is a replica that sees no leader lock, as during an election or without its DCS.
type unlockedPatroni struct {
	// dcs blocks /cluster until it is closed, even if the client has left.
	dcs chan struct{}
	// leader is what /cluster names. With nil, it closes the connection.
	leader   atomic.Pointer[string]
	requests atomic.Int32
}

func runUnlockedPatroni(t *testing.T) (*unlockedPatroni, *patroniHost, *Checker) {
	t.Helper()
	p := &unlockedPatroni{dcs: make(chan struct{})}
	h := &patroniHost{database: probetest.ServeReplica, patroni: p.serve}
	return p, h, h.run(t, func() {})
}

func (p *unlockedPatroni) serve(conn net.Conn) {
	const header = "HTTP/1.0 %d X\r\nContent-Type: application/json\r\n\r\n"
	request, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		return
	}
	if request.URL.Path != "/cluster" {
		fmt.Fprintf(conn, header+`{"state": "running", "role": "replica", "cluster_unlocked": true, "patroni": {"scope": "main"}}`, 503)
		return
	}

	p.requests.Add(1)
	leader := p.leader.Load()
	<-p.dcs
	if leader != nil {
		fmt.Fprintf(conn, header+`{"members": [{"name": %q, "role": "leader"}]}`, 200, *leader)
	}
}

func TestEachCheckLeavesOneRequestInPatroniWhileItsDCSHangs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		first, _, _ := runUnlockedPatroni(t)
		defer close(first.dcs)
		second, _, _ := runUnlockedPatroni(t)
		defer close(second.dcs)

		const clusterTimeout = time.Minute // that of probe.ClusterReader
		time.Sleep(clusterTimeout / 2)
		if a, b := first.requests.Load(), second.requests.Load(); a != 1 || b != 1 {
			t.Errorf("%d and %d requests wait, want one each", a, b)
		}

		time.Sleep(clusterTimeout)
		if got := first.requests.Load(); got != 2 {
			t.Errorf("%d requests, want the lost one replaced once", got)
		}
	})
}

func TestWaitingClusterRequestDoesNotDelayANewLeader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, h, c := runUnlockedPatroni(t)
		defer close(p.dcs)

		time.Sleep(minPatroniGap * 3 / 2)
		h.set(probetest.ServeReplica, probetest.Raw("HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n"+
			`{"state": "running", "role": "replica", "patroni": {"scope": "main", "name": "d2"}}`), Rival{})
		time.Sleep(minPatroniGap)
		if state := c.ScriptState("db"); !state.Passing {
			t.Errorf("%+v, want a pass", state)
		}
	})
}

func TestClusterIsPolledBetweenRoundsOnlyWhileItIsReadable(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, _, c := runUnlockedPatroni(t)
		time.Sleep(minPatroniGap)
		close(p.dcs)

		p.requests.Store(0)
		time.Sleep(10 * time.Second)
		if got := p.requests.Load(); got != 10 {
			t.Errorf("%d requests in 10 rounds without the DCS, want one each", got)
		}

		p.leader.Store(new(""))
		time.Sleep(time.Second)
		p.leader.Store(new("outsider"))
		time.Sleep(minPatroniGap)

		c.mu.Lock()
		defer c.mu.Unlock()
		if got := c.scripts["db"].last.Leader.Name; got != "outsider" {
			t.Errorf("the leader is %q one poll after the election", got)
		}
	})
}
