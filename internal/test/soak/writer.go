package soak

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
)

// writtenService is the virtual server whose real servers are written all the time.
const writtenService = "written"

// permanentServer is the one server of writtenService that the writer never changes. A new director delays preemption for up
// to a minute while one of its services is empty.
const permanentServer = "192.0.2.21:999"

// writer changes the real servers of one service of a director, and remembers what was acknowledged.
type writer struct {
	director *director.Director

	mu sync.Mutex // held while a request is in flight
	// weights holds each server's possible weights. There are several after a request without a response. noServer
	// represents a deleted server.
	weights               map[string][]int
	acknowledged, refused int
}

const (
	noServer       = -1 // the weight of a server that does not exist
	writtenServers = 12
	writePause     = time.Second
)

func newWriter(d *director.Director) *writer {
	return &writer{director: d, weights: map[string][]int{permanentServer: {1}}}
}

// run writes until ctx is canceled.
func (w *writer) run(ctx context.Context, random *rand.Rand) {
	for ctx.Err() == nil {
		w.write(ctx, fmt.Sprintf("192.0.2.21:%d", 1000+random.IntN(writtenServers)), random.IntN(40)-8)
		select {
		case <-ctx.Done():
		case <-time.After(writePause):
		}
	}
}

// write gives a server a weight, or deletes it if that is below 0.
func (w *writer) write(ctx context.Context, server string, weight int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	method, body := http.MethodPut, fmt.Sprintf(`{"weight":%d}`, weight)
	if weight < 0 {
		method, body, weight = http.MethodDelete, "", noServer
	}
	status, _, err := w.director.Call(context.WithoutCancel(ctx), method, "/v1/virtual-servers/"+writtenService+
		"/real-servers/"+server, body)
	switch {
	case err != nil: // the outcome is unknown
		if len(w.weights[server]) == 0 {
			w.weights[server] = []int{noServer}
		}
		if !slices.Contains(w.weights[server], weight) {
			w.weights[server] = append(w.weights[server], weight)
		}
	case status < 300, status == http.StatusNotFound && method == http.MethodDelete:
		w.acknowledged++
		w.weights[server] = []int{weight}
	default:
		w.refused++
	}
}
