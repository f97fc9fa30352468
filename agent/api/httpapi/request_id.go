package httpapi

import (
	"context"
	"crypto/rand"
	"net/http"
	"regexp"
)

// requestKey is the context key of a request's id.
type requestKey struct{}

// requestIDHeader is the header with the id that a request has in the log.
const requestIDHeader = "X-Request-Id"

// withRequestID is the middleware that gives every request an id, or keeps the one that its client has sent.
func withRequestID(next http.Handler) http.Handler {
	validID := regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id := r.Header.Get(requestIDHeader)
		if !validID.MatchString(id) {
			id = rand.Text()
		}
		w.Header().Set(requestIDHeader, id)
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), requestKey{}, id)))
	})
}
