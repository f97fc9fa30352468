package hook

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/redact"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Network is the Notifier that starts programs and sends requests.
type Network struct {
	log     *slog.Logger
	sandbox *sandbox.Sandbox

	mu sync.Mutex
	// client is shared by the webhooks that have no CA of their own. It trusts systemCAs.
	client    *http.Client
	systemCAs *x509.CertPool
}

// NewNetwork returns a Network that runs programs in the sandbox.
func NewNetwork(s *sandbox.Sandbox, log *slog.Logger) *Network {
	return &Network{log: log, sandbox: s}
}

// Notify implements Notifier.
func (w *Network) Notify(ctx context.Context, id spec.HookID, v spec.Hook, n spec.Notification) (result Result, err error) {
	if v.Webhook != nil {
		result, err = w.post(ctx, id, v, n)
	} else {
		result, err = w.run(ctx, v, n)
	}
	return result, withoutSecrets(err, v)
}

// run runs a hook's program. The notification counts as delivered if the program exited, regardless of its exit status,
// because many scripts exit with any status. It also counts if the program timed out, because it may have done its work.
// With Retry, only a success counts.
func (w *Network) run(ctx context.Context, v spec.Hook, n spec.Notification) (Result, error) {
	body, err := spec.Encode(n)
	if err != nil {
		return Rejected, err
	}

	var whySandboxed error
	command := sandbox.Command{
		Line:        v.Command,
		Added:       arguments(v.Style, n),
		Environment: environment(n),
		Input:       body,

		TellLeftovers: true,
		Hook:          true,
		OnSandboxed:   func(why error) { whySandboxed = why },
	}
	if v.Secret != nil {
		command.Environment = append(command.Environment, EnvSecret+"="+string(v.Secret.Value))
	}

	limited, cancel := context.WithTimeoutCause(ctx, v.Timeout.Std(), timeoutError(v.Timeout))
	defer cancel()
	err = w.sandbox.Run(limited, command)
	sandbox.EditOutput(err, func(line string) string { return redact.Sensitive(line, v) })
	result := resultOfRun(ctx, v, err)
	if whySandboxed != nil {
		err = w.reportSandboxed(v.Command[0], whySandboxed, err)
	}
	return result, err
}

func resultOfRun(ctx context.Context, v spec.Hook, err error) Result {
	if err == nil {
		return Delivered
	}

	_, neverStarted := errors.AsType[*sandbox.StartError](err)
	_, succeededWithLeftovers := errors.AsType[*sandbox.LeftoverError](err)
	interrupted := ctx.Err() != nil
	needsRetry := v.Retry && !succeededWithLeftovers
	if neverStarted || interrupted || needsRetry {
		return Undelivered
	}
	return Delivered
}

// reportSandboxed returns the error of a program that did not get the host's environment. Even a success is suspect, because
// scripts ignore errors. Without systemd it is only logged, because no unit restricts the program.
func (w *Network) reportSandboxed(program string, why, failure error) error {
	const message = "the hook ran in the sandbox despite host_environment"
	switch {
	case failure != nil:
		return fmt.Errorf("%w; %s: %w", failure, message, why)
	case !errors.Is(why, sandbox.ErrNoSystemd):
		return fmt.Errorf("%s: %w", message, why)
	}

	w.log.Info(message, "program", program, "reason", why.Error())
	return nil
}

// withoutSecrets keeps what a program or a webhook endpoint has repeated of a hook's secret out of the log and the status.
func withoutSecrets(err error, v spec.Hook) error {
	if err == nil {
		return nil
	}

	var secrets []spec.Secret
	if v.Secret != nil {
		secrets = append(secrets, v.Secret.Value)
	}
	if v.Webhook != nil {
		secrets = append(secrets, v.Webhook.Secret, spec.Secret(v.Webhook.Key()))
	}

	if reason := redact.Cut(err.Error(), secrets...); reason != err.Error() {
		return redactedError{reason: reason, exitedNonzero: isExitStatus(err)}
	}
	return err
}

// redactedError replaces an error that contains a secret, and therefore does not wrap it.
type redactedError struct {
	reason        string
	exitedNonzero bool
}

func (e redactedError) Error() string { return e.reason }

// isExitStatus reports whether a program has exited by itself with a nonzero status.
func isExitStatus(err error) bool {
	if redacted, ok := errors.AsType[redactedError](err); ok {
		return redacted.exitedNonzero
	}

	exit, ok := errors.AsType[*sandbox.ExitError](err)
	return ok && exit.Status > 0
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
