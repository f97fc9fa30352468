package traffic

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const (
	// requestTimeout allows TCP to retransmit packets that are lost on a busy host or during a takeover.
	requestTimeout = 20 * time.Second
	// concurrentRequests is the number of concurrent requests.
	concurrentRequests = 10
)

// Ask sends n HTTP requests, each on a new connection, and returns the number of responses from each server.
func Ask(ctx context.Context, h *lab.Host, target netip.AddrPort, n int) (map[string]int, error) {
	client := &http.Client{Timeout: requestTimeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: h.DialContext}}
	var mu sync.Mutex
	responses := map[string]int{}
	requests, ctx := errgroup.WithContext(ctx)
	requests.SetLimit(concurrentRequests)
	for i := range n {
		requests.Go(func() error {
			r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+target.String(), http.NoBody)
			if err != nil {
				return err
			}
			response, err := client.Do(r)
			if err != nil {
				return fmt.Errorf("request %d of %s: %w", i, h.Name(), err)
			}
			defer func() { _ = response.Body.Close() }()
			name, err := io.ReadAll(response.Body)
			mu.Lock()
			defer mu.Unlock()
			responses[strings.TrimSpace(string(name))]++
			return err
		})
	}
	return responses, requests.Wait()
}
