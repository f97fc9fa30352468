// Package problem is the API's error response (RFC 9457). The routes and the middleware in front of them share it, so it
// knows neither.
package problem

import (
	"encoding/json/v2"
	"net/http"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// MediaType is the content type of an error response.
const MediaType = "application/problem+json"

// Error is an error response.
type Error struct{ spec.Problem }

// New returns an error response. detail may repeat parts of a request, so invalid UTF-8 is replaced.
func New(status int, detail string) *Error {
	return &Error{spec.Problem{
		Type:   "about:blank",
		Title:  http.StatusText(status),
		Status: status,
		Detail: strings.ToValidUTF8(detail, "\uFFFD"),
	}}
}

// Error returns the detail, in words for the user.
func (e *Error) Error() string { return e.Detail }

// GetStatus lets a handler of huma return the error as its response.
func (e *Error) GetStatus() int { return e.Status }

// ContentType replaces the content type that huma has negotiated.
func (e *Error) ContentType(string) string { return MediaType }

// MarshalJSON encodes only the problem, without the fields of a Go error.
func (e *Error) MarshalJSON() ([]byte, error) { return spec.Encode(e.Problem) }

// Write sends an error response from a plain handler.
func Write(w http.ResponseWriter, status int, detail string) {
	w.Header().Set("Content-Type", MediaType)
	w.WriteHeader(status)
	_ = json.MarshalWrite(w, New(status, detail).Problem) // the client may have disconnected
}
