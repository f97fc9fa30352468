package httpapi

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// services are virtual servers to be measured.
type services map[string]spec.VirtualServerStatus

func (s services) Measure(context.Context) (spec.Status, iter.Seq2[string, spec.VirtualServerStatus]) {
	return spec.Status{Name: "d1"}, maps.All(s)
}

// busyServices are two services with traffic.
func busyServices() services {
	carried := spec.Traffic{Total: spec.TrafficCounts{Connections: 1 << 33, IncomingPackets: 2, OutgoingPackets: 3,
		IncomingBytes: 4, OutgoingBytes: 5}}
	web := spec.Identity{Address: netip.MustParseAddr("2001:db8::100"), Port: 80, Protocol: spec.TCP}
	return services{
		"web": {Identity: web, Traffic: carried, RealServers: map[string]spec.RealServerStatus{
			"[2001:db8::21]:80": {Traffic: carried, PersistentConnections: 7,
				RealServerState: spec.RealServerState{Drain: &spec.DrainState{Kind: spec.DrainMaintenance}},
				Check:           &spec.CheckFacts{At: time.Unix(1, 0), Latency: spec.Duration(1500 * time.Microsecond)}},
		}},
		"marked": {Identity: spec.Identity{FirewallMark: 5, Family: spec.IPv4}, Traffic: carried},
	}
}

// scrape requests metrics. header alternates names and values.
func scrape(t *testing.T, m Measured, query string, header ...string) *http.Response {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, "/metrics"+query, nil)
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	MetricsHandler(m).ServeHTTP(w, r)
	return w.Result()
}

func text(t *testing.T, r io.Reader) string {
	t.Helper()
	all, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(all)
}

func TestMetricsIncludeProcessAndGo(t *testing.T) {
	t.Parallel()
	all := text(t, scrape(t, busyServices(), "").Body)
	for _, want := range []string{"go_goroutines", "go_memstats_heap_alloc_bytes", "process_open_fds",
		"process_max_fds", "process_resident_memory_bytes", "process_start_time_seconds", "process_cpu_seconds_total"} {
		if !strings.Contains(all, "\n"+want+" ") {
			t.Errorf("%s is missing in\n%s", want, all)
		}
	}
}

func TestTrafficMetricsHaveTheLabelsOfNodeExporter(t *testing.T) {
	t.Parallel()
	all := text(t, scrape(t, busyServices(), "").Body)
	for _, want := range []string{
		`lvs_virtual_server_connections_total{local_address="2001:db8::100",local_mark="",local_port="80",proto="TCP",virtual_server="web"} 8.589934592e+09`,
		`lvs_virtual_server_incoming_bytes_total{local_address="",local_mark="5",local_port="",proto="FWM",virtual_server="marked"} 4`,
		`lvs_real_server_outgoing_packets_total{local_address="2001:db8::100",local_mark="",local_port="80",proto="TCP",remote_address="2001:db8::21",remote_port="80",virtual_server="web"} 3`,
		`lvs_real_server_persistent_connections{real_server="[2001:db8::21]:80",virtual_server="web"} 7`,
		`lvs_real_server_draining{real_server="[2001:db8::21]:80",virtual_server="web"} 1`,
		`lvs_real_server_check_duration_seconds{real_server="[2001:db8::21]:80",virtual_server="web"} 0.0015`,
	} {
		if !strings.Contains(all, want+"\n") {
			t.Errorf("want %s in\n%s", want, all)
		}
	}
}

// serversPerScrape makes a metric longer than the write buffer.
const serversPerScrape = writeBuffer / 50

// manyServers returns a service with serversPerScrape servers. Each server has a different weight.
func manyServers() services {
	servers := map[string]spec.RealServerStatus{}
	for i := range serversPerScrape {
		servers[fmt.Sprintf("198.51.%d.%d:80", 100+i>>8, i&255)] =
			spec.RealServerStatus{RealServerState: spec.RealServerState{Healthy: true, Weight: i}}
	}
	return services{"web": {RealServers: servers}}
}

// A parser that allows only one TYPE line per metric reads the same values from every format, compressed or not.
func TestMetricsOfManyServersAreTheSameInEveryFormat(t *testing.T) {
	t.Parallel()
	const delimited = "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited"
	var before map[string]string
	for _, header := range [][]string{
		nil,
		{"Accept", delimited},
		{"Accept", "application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.4,*/*;q=0.1", "Accept-Encoding", "gzip"},
		{"Accept-Encoding", "deflate, gzip;q=0"},
	} {
		answer := scrape(t, manyServers(), "", header...)
		wantsGzip := len(header) > 0 && header[len(header)-1] == "gzip"
		body := io.Reader(answer.Body)
		if packed := answer.Header.Get("Content-Encoding") == "gzip"; packed != wantsGzip {
			t.Errorf("%q: compressed: %t", header, packed)
		} else if packed {
			unpacked, err := gzip.NewReader(body)
			if err != nil {
				t.Fatal(err)
			}
			body = unpacked
		}
		format := expfmt.ResponseFormat(answer.Header)
		if (format.FormatType() == expfmt.TypeProtoDelim) != (len(header) > 0 && header[1] == delimited) {
			t.Errorf("%q: the format is %s", header, format)
		}
		found := series(t, text(t, body), format)
		if before == nil {
			before = found
		}
		if diff := cmp.Diff(before, found); diff != "" || len(found) < 10*serversPerScrape {
			t.Errorf("%q: %d series (-first +this):\n%s", header, len(found), diff)
		}
	}
}

// series returns the values of real servers' metrics.
func series(t *testing.T, answer string, format expfmt.Format) map[string]string {
	t.Helper()
	found := map[string]string{}
	add := func(f *dto.MetricFamily) {
		if !strings.HasPrefix(f.GetName(), "lvs_real_server_") {
			return
		}
		for _, m := range f.GetMetric() {
			name := f.GetName() + fmt.Sprint(m.GetLabel())
			if _, twice := found[name]; twice {
				t.Errorf("%s is there twice", name)
			}
			found[name] = fmt.Sprint(f.GetType(), m.GetGauge().GetValue(), m.GetCounter().GetValue())
		}
	}
	if format.FormatType() == expfmt.TypeTextPlain {
		parser := expfmt.NewTextParser(model.LegacyValidation)
		families, err := parser.TextToMetricFamilies(strings.NewReader(answer))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range families {
			add(f)
		}
		return found
	}
	for decoder := expfmt.NewDecoder(bytes.NewBufferString(answer), format); ; {
		f := &dto.MetricFamily{}
		if err := decoder.Decode(f); errors.Is(err, io.EOF) {
			return found
		} else if err != nil {
			t.Fatal(err)
		}
		add(f)
	}
}

func TestIdleServersAreOmittedOnRequest(t *testing.T) {
	t.Parallel()
	healthy := spec.RealServerState{Healthy: true, Weight: 1}
	m := services{"web": {RealServers: map[string]spec.RealServerStatus{
		"192.0.2.1:80": {RealServerState: healthy},
		"192.0.2.2:80": {},
		"192.0.2.3:80": {RealServerState: spec.RealServerState{Healthy: true, Drain: &spec.DrainState{}}},
		"192.0.2.4:80": {RealServerState: healthy, InactiveConnections: 1},
		"192.0.2.5:80": {RealServerState: healthy, Traffic: spec.Traffic{Total: spec.TrafficCounts{Connections: 1}}},
	}}}
	for query, want := range map[string]string{
		"": "12345", "?idle_servers=true": "12345", "?idle_servers=false": "2345",
		"?idle_servers=false&name[]=lvs_real_server_healthy": "2345", "?name[]=lvs_virtual_server_up": "",
	} {
		answer, got := text(t, scrape(t, m, query).Body), ""
		for _, n := range "12345" {
			if strings.Contains(answer, fmt.Sprintf(`lvs_real_server_healthy{real_server="192.0.2.%c:80"`, n)) {
				got += string(n)
			}
		}
		if got != want {
			t.Errorf("%s: there are the servers %s, want %s", query, got, want)
		}
		if strings.Contains(query, "name[]") && strings.Count(answer, "# TYPE") != 1 {
			t.Errorf("%s: answered %s", query, answer)
		}
	}
	if answer := scrape(t, m, "?idle_servers=nope"); answer.StatusCode != http.StatusBadRequest {
		t.Errorf("idle_servers=nope was answered %d", answer.StatusCode)
	} else if output := text(t, answer.Body); !strings.Contains(output, "write idle_servers=false") {
		t.Errorf("idle_servers=nope was answered %s", output)
	}
}
