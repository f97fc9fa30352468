package ipvs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/mobyipvs"
)

// Timeouts are the idle timeouts of connections, in whole seconds.
type Timeouts struct{ TCP, TCPFin, UDP time.Duration }

// SetTimeouts sets the timeouts that are not 0. It rejects fractions of a second: the kernel would round 500ms down to
// 0, which means "unchanged".
func (k *Kernel) SetTimeouts(ctx context.Context, t Timeouts) error {
	ctx, cancel := context.WithTimeout(ctx, k.timeout)
	defer cancel()

	err := t.check()
	if err == nil {
		err = mobyipvs.SetTimeouts(ctx, k.namespace, mobyipvs.Timeouts(t))
	}
	if errors.Is(err, mobyipvs.ErrUnusable) {
		err = k.change(ctx, commandSetTimeouts, t.encode)
	}
	if err != nil {
		return fmt.Errorf("set the timeouts of IPVS: %w", err)
	}
	return nil
}

func (k *Kernel) timeouts(ctx context.Context) (t Timeouts, err error) {
	ctx, cancel := context.WithTimeout(ctx, k.timeout)
	defer cancel()

	if t, err := mobyipvs.GetTimeouts(ctx, k.namespace); !errors.Is(err, mobyipvs.ErrUnusable) {
		return Timeouts(t), err
	}

	err = k.read(ctx, func(ctx context.Context) error {
		message, err := k.socket.get(ctx, commandGetTimeouts, nil)
		if err == nil {
			t, err = decodeTimeouts(message)
		}
		return err
	})
	return t, err
}

// IPVS_CMD_ATTR_TIMEOUT_*, for when moby/ipvs is unusable. It never recovers from a reload of the ip_vs module.
const (
	attrTimeoutTCP    = 4
	attrTimeoutTCPFin = 5
	attrTimeoutUDP    = 6
)

func decodeTimeouts(message []byte) (Timeouts, error) {
	if len(message) < headerLength {
		return Timeouts{}, fmt.Errorf("decode timeouts: %w", errShort)
	}

	r := newReader(message[headerLength:])
	seconds := func(kind uint16) time.Duration { return time.Duration(r.uint32(kind)) * time.Second }
	t := Timeouts{TCP: seconds(attrTimeoutTCP), TCPFin: seconds(attrTimeoutTCPFin), UDP: seconds(attrTimeoutUDP)}
	if r.err != nil {
		return Timeouts{}, fmt.Errorf("decode timeouts: %w", r.err)
	}
	return t, nil
}

func (t Timeouts) encode(e *encoder) {
	e.uint32(attrTimeoutTCP, uint32(t.TCP/time.Second))
	e.uint32(attrTimeoutTCPFin, uint32(t.TCPFin/time.Second))
	e.uint32(attrTimeoutUDP, uint32(t.UDP/time.Second))
}

func (t Timeouts) check() error {
	for _, d := range []time.Duration{t.TCP, t.TCPFin, t.UDP} {
		if d < 0 || d%time.Second != 0 {
			return fmt.Errorf("%s is not a whole number of seconds", d)
		}
	}
	return nil
}

// String returns the command that an operator would type: "ipvsadm --set 900 120 300".
func (t Timeouts) String() string {
	return fmt.Sprintf("ipvsadm --set %d %d %d", t.TCP/time.Second, t.TCPFin/time.Second, t.UDP/time.Second)
}
