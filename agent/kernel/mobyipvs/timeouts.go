package mobyipvs

import (
	"context"
	"time"

	"github.com/moby/ipvs"
)

// Timeouts are the idle timeouts of IPVS connections.
type Timeouts struct{ TCP, TCPFin, UDP time.Duration }

// GetTimeouts reads the timeouts.
func GetTimeouts(ctx context.Context, namespace string) (t Timeouts, err error) {
	err = library.call(ctx, namespace, func(h *ipvs.Handle) error {
		c, err := h.GetConfig()
		if err == nil {
			t = Timeouts{TCP: c.TimeoutTCP, TCPFin: c.TimeoutTCPFin, UDP: c.TimeoutUDP}
		}
		return err
	})
	return t, err
}

// SetTimeouts sets the timeouts that are not 0. The caller must reject fractions of a second, which are truncated.
func SetTimeouts(ctx context.Context, namespace string, t Timeouts) error {
	return library.call(ctx, namespace, func(h *ipvs.Handle) error {
		return h.SetConfig(&ipvs.Config{TimeoutTCP: t.TCP, TimeoutTCPFin: t.TCPFin, TimeoutUDP: t.UDP})
	})
}
