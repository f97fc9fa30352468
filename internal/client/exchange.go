package client

import (
	"net/http"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Exchange describes a request to a director and its outcome. It omits bodies and raw headers, which contain secrets.
type Exchange struct {
	Director string
	Method   string
	// Path includes the query.
	Path string
	// Status is the HTTP status, or 0 if Err is set.
	Status int
	Err    error
	// Duration is the time until the response headers arrived.
	Duration time.Duration
	// Staged has the stages that a write has left.
	Staged spec.StagedWrites
}

// observer is a transport that reports each request.
type observer struct {
	*http.Transport
	config Config
}

// RoundTrip implements http.RoundTripper.
func (o observer) RoundTrip(r *http.Request) (*http.Response, error) {
	began := time.Now()
	resp, err := o.Transport.RoundTrip(r)
	if o.config.Observe != nil {
		e := Exchange{Director: o.config.Name, Method: r.Method, Path: r.URL.RequestURI(), Err: err,
			Duration: time.Since(began)}
		if resp != nil {
			e.Status = resp.StatusCode
			e.Staged = spec.ParseStagedWrites(resp.Header.Get("Staged-By"))
		}
		o.config.Observe(r.Context(), e)
	}
	return resp, err
}
