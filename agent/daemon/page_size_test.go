package daemon

import (
	"fmt"
	"io"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// heap returns the memory that is in use, in megabytes.
func heap() float64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc) / (1 << 20)
}

// received returns how many bytes a page gets in that time after its first message, and how many that one has. All traffic
// changes meanwhile.
func received(t *testing.T, d *pageDirector, during time.Duration) (first, later int) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, d.api.Endpoint()+"/page/live", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Accept-Encoding", "gzip")
	reply, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = reply.Body.Close() }()
	buffer := make([]byte, 1<<20)
	for begun := time.Now(); time.Since(begun) < during+2*time.Second; {
		n, err := reply.Body.Read(buffer)
		if err != nil && err != io.EOF {
			t.Fatal(err)
		}
		if time.Since(begun) < 2*time.Second {
			first += n
		} else {
			later += n
		}
	}
	return first, later
}

// With -v it prints what the guide "Benchmarks" has.
func TestPageOfThousandsOfServers(t *testing.T) {
	testmark.Long(t)
	const services, each = 50, 100
	directors, servers := pair(t, "lb1", "lb2")
	serveWeb(t, directors)
	var v spec.VirtualServer
	if err := spec.Decode([]byte(`{"address":"192.0.2.100","port":1,"forwarding_method":"nat","health_check":{"tcp":{},"interval":"1s","rise":1,"fall":1}}`), &v); err != nil {
		t.Fatal(err)
	}
	for _, d := range directors {
		for i := range services {
			name := fmt.Sprintf("service-%d", i+1)
			v.Port = 1000 + i
			if _, err := d.api.VirtualServers().Put(t.Context(), name, v, client.PutOptions{}); err != nil {
				t.Fatal(err)
			}
			group := spec.RealServerGroup{Servers: map[string]spec.RealServer{}}
			for j := range each {
				group.Servers[fmt.Sprintf("10.0.%d.%d:80", i, j+1)] = spec.RealServer{Weight: 1}
			}
			if _, err := d.api.RealServerGroups().Put(t.Context(), name, group, client.PutOptions{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	traffic(t, directors)
	before := heap()
	p := open(t, directors[0])
	p.awaitText("#services", "service-1")
	t.Logf("first paint %.0f ms, all services %.0f ms after the address was entered", eval[float64](p, "performance.getEntriesByName('first-contentful-paint')[0].startTime"), eval[float64](p, "performance.now()"))
	p.awaitText("#verdict", "all is well")
	t.Logf("the page takes %.0f MB of two agents that have %.0f MB", heap()-before, before)

	if rows := eval[int](p, "document.querySelectorAll('#services tbody tr').length"); rows > 100 {
		t.Errorf("%d rows are drawn", rows)
	}
	servers.set("10.0.33.44:80", "no route to host")
	p.awaitText("#verdict", "1 real server unhealthy")
	p.do("search", clickOn("#ill"))
	p.awaitText("#found", "1 of 5,013 servers")
	p.awaitText("#services", "10.0.33.44:80")
	p.do("search no more", clickOn("#ill"))
	p.until(`document.querySelector("#services .fold")?.ariaExpanded === "false"`)
	p.do("unfold", clickOn("#services .fold"))
	p.until(`document.querySelector("#services .fold").ariaExpanded === "true"`)

	// Rows differ in height, and those that are not drawn have only an estimate.
	p.search(":80")
	p.awaitText("#found", "5,000 of 5,013 servers")
	p.until(`(scrollTo(0, scrollY + document.querySelector("#services").getBoundingClientRect().bottom - innerHeight), ` + rowNamed("10.0.49.100:80") + `)`)
	if rows := eval[int](p, "document.querySelectorAll('#services tbody tr').length"); rows > 100 {
		t.Errorf("%d rows of the search results are drawn", rows)
	}

	if testing.Verbose() {
		first, later := received(t, directors[0], 10*time.Second)
		t.Logf("an open page gets %d KB at first, and then %.1f KB a second", first>>10, float64(later)/10/1024)
	}
	if text := eval[string](p, "document.body.textContent"); strings.Contains(text, "undefined") || strings.Contains(text, "NaN") {
		t.Error("a value is missing on the page")
	}
}
