package provider

import (
	"slices"
	"strings"
	"sync"
)

// requestLog has the requests to several directors in the order of their arrival.
type requestLog struct {
	mu       sync.Mutex
	requests []string
}

func (j *requestLog) add(request string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.requests = append(j.requests, request)
}

// takeWrites returns the requests since the last call that change something, such as "d1 PUT /v1/virtual-servers/web".
// Plan notes do not count.
func (j *requestLog) takeWrites() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	requests := slices.DeleteFunc(j.requests, func(r string) bool {
		return strings.Contains(r, " GET ") || strings.Contains(r, "dry_run=true") ||
			strings.HasSuffix(r, " POST /v1/plan-notes")
	})
	j.requests = nil
	return requests
}
