package procedures

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const (
	requestPace = 50 * time.Millisecond
	// requestTimeout is long enough for a loaded host, and shorter than an election.
	requestTimeout = 2500 * time.Millisecond
)

// startClient sends requests to the VIP until the test or subtest ends. The directors must serve them in this order. Each
// move may break the request that is in flight, but no other request may fail.
func (s *site) startClient(t *testing.T, want ...string) {
	t.Helper()
	var servers []string
	var failures []error
	send := func() {
		if server, err := s.request(context.WithoutCancel(t.Context())); err != nil {
			failures = append(failures, err)
		} else {
			servers = slices.Compact(append(servers, server))
		}
	}

	send()
	var client sync.WaitGroup
	client.Go(func() {
		for lab.Sleep(t.Context(), requestPace) == nil {
			send()
		}
	})

	t.Cleanup(func() {
		client.Wait()
		send()
		if moves := len(want) - 1; len(failures) > moves || !slices.Equal(servers, want) {
			t.Errorf("the client was served by %v, want %v; failed requests: %v", servers, want, failures)
		}
	})
}

// awaitServer waits until a director has served the VIP for long enough that a running client has seen it too.
func (s *site) awaitServer(t *testing.T, name string) {
	t.Helper()
	const requests = 5
	must(t, lab.Await(t.Context(), func() error {
		for range requests {
			if server, err := s.request(t.Context()); server != name {
				return errors.Join(fmt.Errorf("the client is served by %q, not %s", server, name), err)
			}
			if err := lab.Sleep(t.Context(), requestPace); err != nil {
				return err
			}
		}
		return nil
	}))
}

// request returns the page on the VIP, which is the name of the director.
func (s *site) request(ctx context.Context) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+stacks.VIP, nil)
	if err != nil {
		return "", err
	}

	client := http.Client{Timeout: requestTimeout, Transport: &http.Transport{DialContext: s.Client.DialContext, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()

	page, err := io.ReadAll(response.Body)
	return strings.TrimSpace(string(page)), err
}
