package site

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os/exec"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
)

// webhookEndpoint is on the fixture's client.
var webhookEndpoint = netip.MustParseAddrPort("192.0.2.1:9000")

func (s *site) startAgents(ctx context.Context) error {
	if s.row.Has(matrix.Webhook) {
		web, err := traffic.ListenWeb(ctx, s.Client, webhookEndpoint)
		if err != nil {
			return err
		}
		go func() { _ = web.Run(ctx) }() // status reports a webhook that fails
	}

	starting, cancel := context.WithTimeout(ctx, lab.Patience)
	defer cancel()
	return errors.Join(s.D1.Start(starting), s.D2.Start(starting))
}

// request is a call of the agent's API.
type request struct {
	method, path, body string
	// isVerified asks the agent to reject a write that would stop a service, as the provider does.
	isVerified bool
}

// rejection is the response to a write of a configuration that the agent does not accept.
type rejection string

func (r rejection) Error() string { return string(r) }

func (s *site) call(ctx context.Context, d *director.Director, r request) (body []byte, _ error) {
	call, err := http.NewRequestWithContext(ctx, r.method, d.Endpoint+r.path, strings.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	call.Header.Set("Authorization", "Bearer "+s.Agent.Token)
	if r.isVerified {
		call.Header.Set("Verify-Change", "true")
	}

	response, err := s.apiClient(d).Do(call)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if body, err = io.ReadAll(response.Body); err != nil || response.StatusCode < http.StatusMultipleChoices {
		return body, err
	}

	failure := fmt.Sprintf("%s: %s %s: %s: %s", d.Host.Name(), r.method, r.path, response.Status, strings.TrimSpace(string(body)))
	if r.method == http.MethodPut && response.StatusCode < http.StatusInternalServerError {
		return nil, rejection(failure)
	}
	return nil, errors.New(failure)
}

// apiClient keeps its connection, unlike Director.Call. The TLS handshakes of several sites would take a guest's CPU from the clients.
func (s *site) apiClient(d *director.Director) *http.Client {
	if client, exists := s.api[d]; exists {
		return client
	}

	client := s.Agent.CA.Client(d.Host)
	client.Timeout = lab.Patience
	if transport, is := client.Transport.(*http.Transport); is {
		transport.DisableKeepAlives = false
	}
	s.api[d] = client
	return client
}

func read[Response spec.Status | spec.Serving](ctx context.Context, s *site, d *director.Director, path string) (r Response, _ error) {
	body, err := s.call(ctx, d, request{method: http.MethodGet, path: path})
	if err != nil {
		return r, err
	}
	return r, json.Unmarshal(body, &r)
}

// awaitReady does not wait for a good status, because a service that never works is a finding.
func (s *site) awaitReady(ctx context.Context) error {
	if err := s.awaitActive(ctx, s.D1, s.D2); err != nil {
		return err
	}
	return s.awaitServersInUse(ctx, serverCount)
}

func (s *site) awaitActive(ctx context.Context, active, backup *director.Director) error {
	return lab.Await(ctx, func() error {
		here, errHere := s.holdsVIP(ctx, active)
		there, errThere := s.holdsVIP(ctx, backup)
		if err := errors.Join(errHere, errThere); err != nil || (here && !there) {
			return err
		}
		return fmt.Errorf("%s is not the only director with the VIP", active.Host.Name())
	})
}

// holdsVIP asks the agent of a director that is a real server, because that always has the address.
func (s *site) holdsVIP(ctx context.Context, d *director.Director) (bool, error) {
	if !s.row.Has(matrix.AlsoServers) {
		return d.Host.Has(s.vip())
	}

	status, err := read[spec.Status](ctx, s, d, "/v1/status")
	return status.VRRPInstances["site"].State == spec.InstanceActive, err
}

// awaitServersInUse waits until n servers take new connections on both directors.
func (s *site) awaitServersInUse(ctx context.Context, n int) error {
	for _, d := range s.Directors {
		err := lab.Await(ctx, func() error {
			status, err := read[spec.Status](ctx, s, d, "/v1/status")
			if weight := status.VirtualServers[serviceName].LiveWeight; err == nil && weight != n {
				return fmt.Errorf("%s uses %d servers instead of %d", d.Host.Name(), weight, n)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// status asks the backup director, which survives every event.
func (s *site) status(ctx context.Context) (matrix.Status, error) {
	serving, err := read[spec.Serving](ctx, s, s.D2, "/v1/serving")
	if err != nil {
		return matrix.Status{}, err
	}

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	output, err := s.D2.Command(ctx, "status", "--cluster", "--check")
	if exit, is := errors.AsType[*exec.ExitError](err); err != nil && (!is || exit.ExitCode() != 1) {
		return matrix.Status{}, fmt.Errorf("lvs-agent status: %w: %s", err, output)
	}

	s.lastStatus = output
	summary, _, _ := strings.Cut(output, "\n")
	return matrix.Status{Served: serving.Services[serviceName].Served.Verdict, IsWell: err == nil, Summary: summary}, nil
}
