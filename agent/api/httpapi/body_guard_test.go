package httpapi

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
)

func groupOfSize(servers int, value string) string {
	entries := make([]string, servers)
	for i := range entries {
		entries[i] = fmt.Sprintf(`"10.%d.%d.%d:80":%s`, i>>16, i>>8&255, i&255, value)
	}
	return `{"servers":{` + strings.Join(entries, ",") + `}}`
}

func listOfSize(entries int, value string) string {
	return "[" + strings.Repeat(value+",", entries-1) + value + "]"
}

// Not parallel, because it measures the allocations of the process.
func TestOversizedBodyIsRejectedBeforeDecoding(t *testing.T) {
	const group = servicePath + "/real-servers"
	million := groupOfSize(1_000_000, "{}")
	for name, tt := range map[string]struct {
		memory             int64
		method, path, body string
		status             int
		want               string
	}{
		"a million servers":        {8 << 30, "PUT", group, million, 507, "servers: more than 100000 servers"},
		"a dry run of them":        {8 << 30, "PUT", group + "?dry_run=true", million, 507, "limits.objects"},
		"more than fits in memory": {128 << 20, "PUT", group, groupOfSize(90_000, "{}"), 413, "MemoryMax="},
		"a byte-order mark first":  {8 << 30, "PUT", group, "\ufeff" + million, 507, "servers: more than 100000 servers"},
		"a long string":            {8 << 30, "PUT", group, groupOfSize(1, `{"on_failure":"`+strings.Repeat("x", 8<<20)+`"}`), 413, "longer than 1 MiB"},
		"a list in a server": {8 << 30, "PUT", group,
			groupOfSize(1, `{"health_check":{"http":{"additional_requests":`+listOfSize(100_000, "{}")+`}}}`), 413,
			"health_check/http/additional_requests: more than 10000 entries"},
		"a list in an instance": {8 << 30, "PUT", instancePath, `{"virtual_routes":` + listOfSize(20_000, "{}") + `}`, 413, "virtual_routes: more"},
		"a map in a POST":       {8 << 30, "POST", "/v1/plan-notes", groupOfSize(20_000, "{}"), 413, "more than 10000 entries"},
		"errors under a long key": {128 << 20, "PUT", servicePath,
			`{"notify":{"` + strings.Repeat("x", 10_000) + `":{"states":` + listOfSize(5000, `"x"`) + `}}}`, 413, "MemoryMax="},
	} {
		t.Run(name, func(t *testing.T) {
			f := newUnstartedFixture()
			config := f.config()
			config.MaxObjects = func() int { return 100_000 }
			previous := debug.SetMemoryLimit(tt.memory)
			f.handler = newHandler(config, nil)
			debug.SetMemoryLimit(previous)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			w := httptest.NewRecorder()
			f.handler.ServeHTTP(w, httptest.NewRequest(tt.method, tt.path, strings.NewReader(tt.body)))
			runtime.ReadMemStats(&after)
			if w.Code != tt.status || !strings.Contains(w.Body.String(), tt.want) {
				t.Errorf("got %d %.300s, want %d with %q", w.Code, w.Body, tt.status, tt.want)
			}
			if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; allocated > 16 {
				t.Errorf("allocated %d MiB", allocated)
			}
		})
	}
}

// Not parallel, because it changes the memory limit of the process.
func TestConcurrentBodiesShareOneBudget(t *testing.T) {
	previous := debug.SetMemoryLimit(128 << 20)
	f := newUnstartedFixture()
	f.handler = newHandler(f.config(), nil)
	debug.SetMemoryLimit(previous)
	const path = servicePath + "/real-servers?dry_run=true"
	group := groupOfSize(10_000, "{}")

	body, sender := io.Pipe()
	first, done := httptest.NewRecorder(), make(chan struct{})
	go func() {
		defer close(done)
		f.handler.ServeHTTP(first, httptest.NewRequest(http.MethodPut, path, body))
	}()
	for _, part := range []string{group, " "} { // the guard has counted the first part by the time it reads the second
		if _, err := io.WriteString(sender, part); err != nil {
			t.Fatal(err)
		}
	}
	if second := f.call(t, "PUT", path, group); second.StatusCode != http.StatusServiceUnavailable || second.Header.Get("Retry-After") == "" {
		t.Errorf("a concurrent large request got %d, want 503 with Retry-After", second.StatusCode)
	}
	f.want(t, http.StatusCreated, "PUT", scriptPath, script)
	_ = sender.Close()
	if <-done; first.Code != http.StatusOK {
		t.Errorf("the first request got %d", first.Code)
	}
	f.want(t, http.StatusOK, "PUT", path, group)
}

func TestErrorResponseIsBounded(t *testing.T) {
	t.Parallel()
	response := newFixture(t).want(t, http.StatusUnprocessableEntity, "PUT", servicePath+"/real-servers", groupOfSize(1000, `{"weight":-1}`))
	if !strings.Contains(response, "900 more errors") || len(response) > 32<<10 {
		t.Errorf("got %d bytes: %.200s", len(response), response)
	}
}

func TestBodyMayBeginWithAByteOrderMark(t *testing.T) {
	t.Parallel()
	// The padding exceeds what one read returns.
	body := `{"address":"192.0.2.100","port":80,` + strings.Repeat(" ", 100_000) + `"forwarding_method":"dr"}`
	utf16 := "\xff\xfe" + strings.Join(strings.Split(body, ""), "\x00") + "\x00"

	for _, marked := range []string{"\ufeff" + body, utf16} {
		newFixture(t).want(t, http.StatusCreated, http.MethodPut, servicePath, marked)
	}
	newFixture(t).want(t, http.StatusBadRequest, http.MethodPut, servicePath, "\ufeff{\"scheduler\":\"\xff\"}")
}
