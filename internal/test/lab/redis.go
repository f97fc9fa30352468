package lab

import "context"

// StartRedis runs a Redis primary without persistence on all addresses of the host, until stop or the end of the test.
func (h *Host) StartRedis(t TB) (stop func()) {
	t.Helper()
	stop = Background(t, func(ctx context.Context) error {
		_, err := h.Output(ctx, "redis-server", "--protected-mode", "no", "--save", "", "--dir", h.network.Dir(), "--repl-diskless-load", "swapdb")
		if ctx.Err() == nil { // otherwise it was stopped
			t.Errorf("Redis on %s has exited: %v", h.name, err)
		}
		return nil
	})
	Eventually(t, "Redis responds on "+h.name, func() bool {
		_, err := h.Output(t.Context(), "redis-cli", "ping")
		return err == nil
	})
	return stop
}
