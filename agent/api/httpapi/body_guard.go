package httpapi

import (
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/limits"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
)

// groupRoute is the only route whose body may exceed MaxBody.
const groupRoute = "PUT /v1/virtual-servers/{name}/real-servers"

// minServerLimit is the default of limits.objects. Smaller groups are always decoded, so that a dry run can report a
// lower limit as a warning.
const minServerLimit = 100_000

// bodyGuard is the middleware that measures every request body as it arrives. It rejects an oversized one before any
// route decodes it, and removes the byte-order mark that PowerShell writes.
type bodyGuard struct {
	routes     *http.ServeMux
	budget     *limits.MemoryBudget
	maxServers func() int
}

func (g *bodyGuard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, route := g.routes.Handler(r)
	ignoresBody := route == "/" || isGetOrHead(r)
	if r.ContentLength == 0 || ignoresBody {
		g.routes.ServeHTTP(w, r)
		return
	}

	limit, maxServers := int64(MaxBody), 0
	if route == groupRoute {
		limit, maxServers = maxGroup, g.maxServers()
	}
	if r.ContentLength > limit {
		rejectBody(w, &http.MaxBytesError{Limit: limit})
		return
	}

	memory := g.budget.Reserve(quota.AccountOf(r.Context()))
	defer memory.Release()
	source := http.MaxBytesReader(w, r.Body, limit)
	chunks, err := scanBody(textfile.NewReader(source), maxServers, memory)
	if err != nil {
		memory.Release()
	}

	// Without this, a client that is still sending would get a reset instead of the response.
	_, _ = io.Copy(io.Discard, source)

	// The credentials may have been revoked while the body was arriving.
	if rejection := auth.Reauthorize(r.Context()); rejection != nil {
		err = rejection
	}
	if err != nil {
		rejectBody(w, err)
		return
	}

	scanned := *r
	scanned.Body = io.NopCloser(&scannedBody{chunks, http.NewResponseController(w)})
	g.routes.ServeHTTP(w, &scanned)
}

// scannedBody replays a body that has been received.
type scannedBody struct {
	chunks  net.Buffers
	control *http.ResponseController
}

// Read clears the read deadline at the end of the body, as net/http does. Otherwise the deadline that huma sets for the
// body would cancel a request that is slow to apply.
func (b *scannedBody) Read(p []byte) (int, error) {
	n, err := b.chunks.Read(p)
	if err != nil {
		_ = b.control.SetReadDeadline(time.Time{}) // fails for a writer without deadlines
	}
	return n, err
}

func rejectBody(w http.ResponseWriter, err error) {
	status, detail := http.StatusBadRequest, "cannot read the body: "+err.Error()
	if p, ok := errors.AsType[*problem.Error](err); ok {
		status, detail = p.Status, p.Detail
	} else if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
		status = http.StatusRequestEntityTooLarge
		detail = fmt.Sprintf("the body is too large: this route accepts up to %d MiB", large.Limit>>20)
	} else if errors.Is(err, os.ErrDeadlineExceeded) {
		status = http.StatusRequestTimeout
	}

	switch status {
	case http.StatusServiceUnavailable:
		w.Header().Set("Retry-After", strconv.Itoa(int(limits.RetryAfter.Seconds())))
	case http.StatusUnauthorized:
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	problem.Write(w, status, detail)
}

// maxServers returns the size above which a group cannot fit. A director that is over a lowered limit can still update
// the objects that it has.
func (a *api) maxServers() int {
	if a.config.MaxObjects() <= 0 {
		return math.MaxInt
	}
	return max(a.config.MaxObjects(), a.store.Desired().Objects(), minServerLimit)
}
