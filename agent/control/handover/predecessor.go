package handover

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/version"
)

// offerTimeout bounds the wait for the offer, which is sent immediately.
const offerTimeout = 10 * time.Second

// maxListeners is the maximum number of sockets in an offer.
const maxListeners = 16

// Predecessor is the new process's handle on the running one.
//
// It owns each offered socket until Listener returns that socket or Close closes it. It has no lock.
type Predecessor struct {
	conn      *connection
	version   string
	statePath string
	listeners map[string]net.Listener
	offered   []string // all names, also those of sockets that were taken
}

// FromEnvironment returns the process that this one is to replace, or nil if there is none. Call it once, before this
// process starts others or opens files.
func FromEnvironment() (*Predecessor, error) {
	value, ok := os.LookupEnv(environmentVariable)
	if !ok {
		return nil, nil
	}
	if err := os.Unsetenv(environmentVariable); err != nil {
		return nil, err
	}

	fd, err := strconv.Atoi(value)
	if err != nil || fd < 3 {
		return nil, fmt.Errorf(
			"%s is %q, which is not a file descriptor: only an agent that starts its successor sets it",
			environmentVariable,
			value,
		)
	}

	for i := range maxListeners + 1 {
		syscall.CloseOnExec(fd + i)
	}
	return accept(fd)
}

// accept reads the offer from the connection at fd. The offered sockets have the descriptors that follow fd.
func accept(fd int) (_ *Predecessor, err error) {
	l, err := newConnection(fd)
	if err != nil {
		return nil, fmt.Errorf("take over: %w", err)
	}

	p := &Predecessor{conn: l, listeners: map[string]net.Listener{}}
	defer func() {
		if err != nil {
			p.Refuse(err)
			err = fmt.Errorf("take over: %w", errors.Join(err, p.Close()))
		}
	}()

	offer, err := l.receive(context.Background(), time.Now().Add(offerTimeout))
	switch {
	case err != nil:
		return nil, err
	case offer.Step != Offer:
		return nil, fmt.Errorf("the running agent sent %q instead of %q", offer.Step, Offer)
	case offer.Protocol != Protocol:
		return nil, fmt.Errorf(
			"the running agent uses handover protocol %d, and this one uses protocol %d: stop the old agent and start the new one",
			offer.Protocol,
			Protocol,
		)
	case version.IsUnsupported(offer.Version):
		return nil, fmt.Errorf("the running agent is version %s, and an in-place upgrade needs %s or later: "+
			`restart the agent instead (systemctl restart lvs-agent), as the guide "Upgrading and Rebooting" describes`, offer.Version, version.Oldest)
	case len(offer.Listeners) > maxListeners:
		return nil, fmt.Errorf("the running agent offers %d sockets", len(offer.Listeners))
	}

	p.version = offer.Version
	p.statePath = offer.StatePath
	p.offered = offer.Listeners
	for i, name := range offer.Listeners {
		f := os.NewFile(uintptr(fd+1+i), name)
		listener, err := net.FileListener(f)
		err = errors.Join(err, f.Close())
		if err != nil {
			return nil, fmt.Errorf("take over the socket %s: %w", name, err)
		}
		p.listeners[name] = listener
	}
	return p, nil
}

// Version returns the version of the running process.
func (p *Predecessor) Version() string { return p.version }

// StatePath returns the path of its state.
func (p *Predecessor) StatePath() string { return p.statePath }

// Offers reports whether the name of an offered socket starts with this word.
func (p *Predecessor) Offers(word string) bool {
	return slices.ContainsFunc(p.offered, func(name string) bool { return strings.HasPrefix(name, word+" ") })
}

// Listener returns the socket with this name, which the caller has to close. ok is false if there is none.
func (p *Predecessor) Listener(name string) (_ net.Listener, ok bool) {
	l, ok := p.listeners[name]
	delete(p.listeners, name)
	return l, ok
}

// Confirm notifies the running process that a step is complete.
func (p *Predecessor) Confirm(step Step, version string) error {
	return p.conn.send(message{Step: step, Version: version}, nil)
}

// Refuse sends the running process the reason why this one cannot take over.
func (p *Predecessor) Refuse(why error) {
	// If the send fails, the running process still detects that this one exits.
	_ = p.conn.send(message{Step: Refused, Reason: why.Error()}, nil)
}

// ErrGone indicates that the running process exited or aborted before the handover was complete.
var ErrGone = errors.New("the running agent canceled the handover")

// Await returns the state that the running process sends at a step. There is no timeout, because that process may wait
// for others. The error is ErrGone if it does not continue.
func (p *Predecessor) Await(ctx context.Context, step Step, body any) error {
	m, err := p.conn.receive(ctx, time.Time{})
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET):
		return ErrGone
	case err != nil:
		return err
	case m.Step != step:
		return fmt.Errorf("the running agent sent %q instead of %q", m.Step, step)
	}

	if err := decode(m.Body, body); err != nil {
		return fmt.Errorf("read the %s that is handed over: %w", step, err)
	}
	return nil
}

// Close closes the connection and any unclaimed sockets.
func (p *Predecessor) Close() error {
	errs := []error{p.conn.conn.Close()}
	for _, l := range p.listeners {
		errs = append(errs, l.Close())
	}
	return errors.Join(errs...)
}
