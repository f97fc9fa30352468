// Package clusterstub connects a cluster to directors that return fixed responses, on an in-memory network.
package clusterstub

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/simnet"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// Director returns the responses that a test sets, and records the writes that it receives without applying them.
type Director struct {
	mu        sync.Mutex
	responses map[string][]byte
	writes    []Write
	rejects   bool
}

// Write is an accepted request other than a GET. Its path is relative to /v1/.
type Write struct {
	Method, Path string
	Body         []byte
}

// New returns a cluster of directors named d1, d2 and so on. One with a nil snapshot is unreachable.
func New(t *testing.T, snapshots ...*spec.Snapshot) (c *cluster.Cluster, directors []*Director) {
	t.Helper()
	var network simnet.Network
	t.Cleanup(network.Close)
	c = &cluster.Cluster{Directors: map[string]*cluster.Director{}, Verify: true, Origin: client.Origin{Replan: "plan", Run: "run", Workspace: "here"}}
	for i, s := range snapshots {
		name, address := fmt.Sprint("d", i+1), netip.MustParseAddrPort(fmt.Sprintf("127.0.0.%d:80", i+2))
		api, err := client.New(client.Config{Name: name, Endpoint: "http://" + address.String(), Dial: network.Dialer(netip.MustParseAddr("127.0.0.1"))})
		if err != nil {
			t.Fatal(err)
		}
		d := &Director{responses: map[string][]byte{}}
		if c.Directors[name], directors = cluster.NewDirector(api), append(directors, d); s == nil {
			continue
		}
		Respond(t, d, "snapshot", s)
		listener, err := network.Listen(address)
		if err != nil {
			t.Fatal(err)
		}
		go http.Serve(listener, d) //nolint:errcheck // it returns when the network closes
	}
	return c, directors
}

// Respond sets the response for a path. The default is an empty object.
func Respond[T any](t *testing.T, d *Director, path string, response T) {
	data, err := spec.Encode(response)
	if err != nil {
		t.Error(err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.responses[path] = data
}

// RejectWrites sets whether writes fail.
func (d *Director) RejectWrites(rejects bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.rejects = rejects
}

// Writes returns the writes so far.
func (d *Director) Writes() []Write {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.writes)
}

// Bodies decodes the writes so far.
func Bodies[T any](t *testing.T, d *Director) (bodies []T) {
	t.Helper()
	for _, w := range d.Writes() {
		var body T
		if err := spec.Decode(w.Body, &body); err != nil {
			t.Fatalf("%s %s: %v", w.Method, w.Path, err)
		}
		bodies = append(bodies, body)
	}
	return bodies
}

func (d *Director) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path := strings.TrimPrefix(r.URL.Path, "/v1/")
	body, err := io.ReadAll(r.Body)
	d.mu.Lock()
	response := cmp.Or(string(d.responses[path]), "{}")
	w.Header().Set("Content-Type", "application/json")
	switch {
	case r.Method == http.MethodGet:
	case d.rejects || err != nil:
		w.WriteHeader(http.StatusConflict)
	default:
		d.writes = append(d.writes, Write{r.Method, path, body})
	}
	d.mu.Unlock()
	fmt.Fprint(w, response)
}

// Run runs each case of a table as a subtest on a simulated clock.
func Run[Case any](t *testing.T, cases map[string]Case, test func(*testing.T, Case)) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, c) }) })
	}
}
