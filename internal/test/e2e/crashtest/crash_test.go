package crashtest

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/failpoint"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
)

// kills is the total number of crashes. The default is once at each point; `make crash` has many.
var kills = flag.Int("kills", 5, "how often the agent is ended")

const (
	// writers write at the same time, each to servers of its own.
	writers = 3
	// serversEach is how many servers a writer has.
	serversEach = 4
)

// weights are the weights of the servers of a service, by server.
type weights map[string]int

// writer changes its servers one after another, until the agent stops responding.
type writer struct {
	acknowledged weights
	// unacked is the change that got no response: the server, and its weight or -1 for a delete.
	unacked string
	weight  int
	failure error
}

func TestAcknowledgedWritesSurviveACrashAtEveryPoint(t *testing.T) {
	dir := t.TempDir()
	trigger := filepath.Join(dir, "failpoint")
	t.Setenv(failpoint.Variable, trigger)
	d := install(t, dir)
	d.MustStart(t)
	putService(t, d)

	var all [writers]*writer
	for i := range all {
		all[i] = &writer{acknowledged: weights{}}
	}
	random := rand.New(rand.NewPCG(7, 11))
	ended, unackedStored := map[failpoint.Point]int{}, 0
	for n := range *kills {
		point := failpoint.Points()[n%len(failpoint.Points())]
		warmUp := random.IntN(4)
		var writing sync.WaitGroup
		for i, w := range all {
			own := rand.New(rand.NewPCG(uint64(n), uint64(i)))
			writing.Go(func() {
				count := 0
				for ; w.change(t, d, i, own); count++ {
					if count == warmUp && i == 0 {
						arm(t, trigger, point)
					}
				}
				if count <= warmUp && i == 0 { // otherwise the other writers would never end
					t.Logf("round %d: a change failed before the failpoint was armed: %v", n+1, w.failure)
					arm(t, trigger, point)
				}
			})
		}
		writing.Wait()
		if t.Failed() {
			t.Fatalf("the agent's log:\n%s", d.Log())
		}
		ended[point]++
		if err := errors.Join(os.Remove(trigger), d.Kill()); err != nil {
			t.Fatal(err)
		}

		d.MustStart(t)
		disk := onDisk(t, d)
		for i, w := range all {
			if w.compare(t, i, disk) {
				unackedStored++
			}
		}
		if diff := cmp.Diff(disk, inKernel(t, d)); diff != "" {
			t.Fatalf("after the end at %q the kernel has something else (-disk +kernel):\n%s", point, diff)
		}
		if t.Failed() {
			t.Fatalf("after the end at %q, the %dth; the agent's log:\n%s", point, n+1, d.Log())
		}
	}
	t.Logf("ended %d times: %v; of the changes that nobody answered %d were there", *kills, ended, unackedStored)
}

// arm makes the agent crash at a failpoint. The rename keeps the agent from reading half a file.
func arm(t *testing.T, trigger string, point failpoint.Point) {
	if err := errors.Join(os.WriteFile(trigger+".new", []byte(point), 0o600),
		os.Rename(trigger+".new", trigger)); err != nil {
		t.Error(err)
	}
}

// change makes one change and reports whether it was acknowledged.
func (w *writer) change(t *testing.T, d *director.Director, number int, random *rand.Rand) bool {
	server := fmt.Sprintf("192.0.2.%d:80", 20+number*serversEach+random.IntN(serversEach))
	path := "/v1/virtual-servers/web/real-servers/" + server
	weight, method, body := 1+random.IntN(1000), http.MethodPut, ""
	if random.IntN(4) == 0 {
		weight, method, path = -1, http.MethodDelete, path+"?drain=0s"
	} else {
		body = fmt.Sprintf(`{"weight":%d}`, weight)
	}
	status, response, err := d.Call(t.Context(), method, path, body)
	switch {
	case err != nil:
		w.unacked, w.weight, w.failure = server, weight, err
		return false
	case status >= 300:
		t.Errorf("%s %s answered %d: %s", method, path, status, response)
		return false
	}
	w.acknowledged.set(server, weight)
	return true
}

func (w weights) set(server string, weight int) {
	if weight < 0 {
		delete(w, server)
		return
	}
	w[server] = weight
}

// compare checks that the disk has what was acknowledged to a writer, and reports whether it also has the unacknowledged change.
func (w *writer) compare(t *testing.T, number int, disk weights) (stored bool) {
	mine := weights{}
	for n := range serversEach {
		server := fmt.Sprintf("192.0.2.%d:80", 20+number*serversEach+n)
		if weight, ok := disk[server]; ok {
			mine[server] = weight
		}
	}
	withUnacked := maps.Clone(w.acknowledged)
	withUnacked.set(w.unacked, w.weight)
	switch {
	case maps.Equal(mine, withUnacked):
		stored = true
	case !maps.Equal(mine, w.acknowledged):
		t.Errorf("writer %d: %s", number, cmp.Diff(w.acknowledged, mine))
		t.Errorf("the change that nobody answered: %s to %d", w.unacked, w.weight)
	}
	w.acknowledged, w.unacked = mine, ""
	return stored
}

func onDisk(t *testing.T, d *director.Director) weights {
	t.Helper()
	status, response, err := d.Call(t.Context(), http.MethodGet, "/v1/snapshot", "")
	if err != nil || status != http.StatusOK {
		t.Fatal(status, response, err)
	}
	var s spec.Snapshot
	if err := spec.DecodeAnswer(strings.NewReader(response), &s); err != nil {
		t.Fatal(err)
	}
	w := weights{}
	for server, object := range s.VirtualServers["web"].RealServers {
		w[server] = object.Spec.Weight
	}
	return w
}

// inKernel reads the table with ipvsadm.
func inKernel(t *testing.T, d *director.Director) weights {
	t.Helper()
	text, err := d.Host.Output(t.Context(), "ipvsadm", "-Sn")
	if err != nil {
		t.Fatal(err)
	}
	w := weights{}
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if at := slices.Index(words, "-r"); at > 0 {
			weight := 0
			if _, err := fmt.Sscan(words[len(words)-1], &weight); err != nil {
				t.Fatal(err)
			}
			w[words[at+1]] = weight
		}
	}
	return w
}
