package httpserver

import (
	"cmp"
	"context"
)

// serverContextKey is the context key of the server's own context, which is canceled when the server shuts down.
type serverContextKey struct{}

// UntilShutdown returns a context that is canceled with the request or when the server shuts down. A request's own context
// is not canceled at shutdown, so that other requests can finish.
func UntilShutdown(request context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(request)
	server, _ := request.Value(serverContextKey{}).(context.Context)
	gate, _ := request.Value(stopContextKey{}).(context.Context)

	releaseServer := context.AfterFunc(cmp.Or(server, ctx), cancel)
	releaseGate := context.AfterFunc(cmp.Or(gate, ctx), cancel)
	return ctx, func() {
		releaseServer()
		releaseGate()
		cancel()
	}
}
