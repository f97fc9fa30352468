package hook

import (
	"context"
	"crypto/x509"
	"errors"
	"net/http"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Network is the Notifier that starts programs and sends requests.
type Network struct {
	sandbox *sandbox.Sandbox

	mu sync.Mutex
	// client is shared by the webhooks that have no CA of their own. It trusts systemCAs.
	client    *http.Client
	systemCAs *x509.CertPool
}

// NewNetwork returns a Network that runs programs in the sandbox.
func NewNetwork(s *sandbox.Sandbox) *Network {
	return &Network{sandbox: s}
}

// Notify implements Notifier.
func (w *Network) Notify(ctx context.Context, id spec.HookID, v spec.Hook, n spec.Notification) (Result, error) {
	if v.Webhook != nil {
		return w.post(ctx, id, v, n)
	}
	return w.run(ctx, v, n)
}

// run runs a hook's program. The notification counts as delivered if the program exited, regardless of its exit status,
// because many scripts exit with any status. It also counts if the program timed out, because it may have done its work.
// With Retry, only a success counts.
func (w *Network) run(ctx context.Context, v spec.Hook, n spec.Notification) (Result, error) {
	body, err := spec.Encode(n)
	if err != nil {
		return Rejected, err
	}
	limited, cancel := context.WithTimeoutCause(ctx, v.Timeout.Std(), timeoutError(v.Timeout))
	defer cancel()
	command := sandbox.Command{
		Line:        v.Command,
		Added:       arguments(v.Style, n),
		Environment: environment(n),
		Input:       body,

		TellLeftovers: true,
	}
	if v.Secret != nil {
		command.Environment = append(command.Environment, EnvSecret+"="+string(v.Secret.Value))
	}
	err = w.sandbox.Run(limited, command)
	_, unstarted := errors.AsType[*sandbox.StartError](err)
	_, succeeded := errors.AsType[*sandbox.LeftoverError](err)
	if unstarted || err != nil && (ctx.Err() != nil || v.Retry && !succeeded) {
		return Undelivered, withoutSecret(err, v.Secret)
	}
	return Delivered, withoutSecret(err, v.Secret)
}

// withoutSecret keeps a secret that a program has printed out of the log and the status. An error has only one line of
// the output, which may be cut off, so the beginning of any line of the secret counts.
func withoutSecret(err error, secret *spec.ProgramSecret) error {
	if err == nil || secret == nil {
		return err
	}
	const recognizable = 8
	for line := range strings.Lines(string(secret.Value)) {
		line = strings.TrimSpace(line)
		if before, _, found := strings.Cut(err.Error(), line[:min(len(line), recognizable)]); found && line != "" {
			err = errors.New(before + "(secret)")
		}
	}
	return err
}

// timeoutError is the cause of a hook's context.
type timeoutError spec.Duration

func (d timeoutError) Error() string { return "timed out after " + spec.Duration(d).String() }

// Discard is a Notifier that does nothing, for the memory data plane.
type Discard struct{}

// Notify implements Notifier.
func (Discard) Notify(context.Context, spec.HookID, spec.Hook, spec.Notification) (Result, error) {
	return Delivered, nil
}
