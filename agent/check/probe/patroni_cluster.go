package probe

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// leaderTimeout keeps a configuration store (DCS) that hangs from delaying a round.
	leaderTimeout = 250 * time.Millisecond
	// clusterTimeout ends a request whose connection is lost. Patroni itself gives up after retry_timeout, by default 10 s.
	clusterTimeout = time.Minute
)

// ClusterReader sends the /cluster requests of one series, one at a time. Each occupies one of Patroni's five API workers while
// it waits for the DCS, even after its connection has closed, and failsafe_mode demotes the leader if no worker is free. So a
// request stays open after its caller has stopped waiting.
type ClusterReader struct {
	// lifetime and requests are those of the Checker, because a request can outlast its round.
	lifetime context.Context
	requests *sync.WaitGroup
	// inFlight has an element during a request.
	inFlight chan struct{}
	// readable is set from a successful response until the next request.
	readable atomic.Bool
}

// NewClusterReader returns a reader whose requests run in a WaitGroup, and end with lifetime.
func NewClusterReader(lifetime context.Context, requests *sync.WaitGroup) *ClusterReader {
	return &ClusterReader{lifetime: lifetime, requests: requests, inFlight: make(chan struct{}, 1)}
}

// leaderName returns "" if the cluster has no leader, or cannot be read in time. A late response is discarded, because it
// may name a former leader.
func (r *ClusterReader) leaderName(ctx context.Context, api *patroniAPI) string {
	ctx, cancel := WithTimeout(ctx, leaderTimeout)
	defer cancel()

	select {
	case r.inFlight <- struct{}{}:
	case <-ctx.Done():
		return ""
	}

	r.readable.Store(false)
	response := make(chan string, 1)
	r.requests.Go(func() {
		name, err := api.readLeader(r.lifetime)
		r.readable.Store(err == nil)
		<-r.inFlight
		response <- name
	})

	select {
	case name := <-response:
		return name
	case <-ctx.Done():
		return ""
	}
}

// readLeader returns "" if the cluster has no leader.
func (a *patroniAPI) readLeader(ctx context.Context) (string, error) {
	ctx, cancel := WithTimeout(ctx, clusterTimeout)
	defer cancel()

	var cluster struct {
		Members []struct {
			Name string `json:"name"`
			Role string `json:"role"`
		} `json:"members"`
	}
	err := a.get(ctx, "/cluster", func(response *http.Response) error {
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("status %d", response.StatusCode)
		}
		return json.UnmarshalRead(io.LimitReader(responseBody(response), maxBody), &cluster)
	})
	if err != nil {
		return "", err
	}

	for _, m := range cluster.Members {
		if m.Role == "leader" {
			return oneLine(m.Name), nil
		}
	}
	return "", nil
}
