package probe

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// VIPProber probes the VIP on a real server.
type VIPProber interface {
	// Probe returns a spec.VIPError if the server rejects the probe, or does not respond before the context is done.
	Probe(ctx context.Context, server netip.Addr, path spec.VIPPath) error
}

// serverWithVIP probes the VIP alongside the kinds of a check. Their failure is the better reason, and cancels the round.
func (n Network) serverWithVIP(ctx context.Context, check ServerCheck) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	onVIP := make(chan error, 1)
	go func() { onVIP <- n.probeVIP(ctx, check) }()

	result := n.runProbes(ctx, check)
	if result != nil && isConclusive(result) {
		cancel()
		<-onVIP
		return result
	}

	if err := <-onVIP; err != nil {
		return err
	}
	return result
}

func (n Network) probeVIP(ctx context.Context, check ServerCheck) error {
	var err error
	if check.VIP.Port == 0 {
		err = n.pingVIP(ctx, check)
	} else {
		err = n.VIPs.Probe(ctx, check.Server.Address.Addr(), check.VIP)
	}

	_, serverFailed := errors.AsType[spec.VIPError](err)
	switch {
	case err == nil, serverFailed:
		return err
	case errors.Is(err, unix.EPERM):
		return errors.New("the agent may not probe the VIP: give it CAP_NET_RAW and CAP_NET_ADMIN, and check the director's output firewall")
	}
	return fmt.Errorf("cannot probe the VIP: %w", err)
}

// pingVIP sends echo requests, which a healthy server may ignore. Silence on the VIP is therefore a failure only if the
// server then replies on its own address, in the last third of the timeout.
func (n Network) pingVIP(ctx context.Context, check ServerCheck) error {
	deadline, _ := ctx.Deadline()
	first, cancel := context.WithTimeout(ctx, time.Until(deadline)*2/3)
	defer cancel()

	err := n.VIPs.Probe(first, check.Server.Address.Addr(), check.VIP)
	if _, silent := errors.AsType[spec.VIPError](err); !silent {
		return err
	}

	ping := pingProbe{dial: n.dialer(socket{})}
	own := ping.Probe(ctx, check.Server.Address)
	switch {
	case own == nil:
		return err
	case IsLocal(own):
		return own
	}
	return nil
}
