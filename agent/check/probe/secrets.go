package probe

import (
	"errors"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/redact"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// passwords returns the secrets that the check sends, and that a server can therefore repeat.
func (c ServerCheck) passwords() (all []spec.Secret) {
	if c.HTTP != nil && c.HTTP.BasicAuth != nil {
		all = append(all, c.HTTP.BasicAuth.Password)
	}
	if c.HTTP != nil {
		for _, value := range c.HTTP.SecretHeaders.Values() {
			all = append(all, spec.Secret(value))
		}
	}
	for _, database := range []*spec.DatabaseCheck{c.PostgreSQL, c.MySQL, c.Redis} {
		if database != nil {
			all = append(all, database.Password)
		}
	}
	return all
}

// withoutPasswords keeps the check's passwords and sensitive values out of the result of a probe, which reaches the log and the status.
func (c ServerCheck) withoutPasswords(result error) error {
	if result == nil || quotesNothing(result) {
		return result
	}

	reason := result.Error()
	if hidden := redact.Sensitive(redact.Hide(reason, c.passwords()...), c); hidden != reason {
		return redactedError{reason: hidden, cause: result}
	}
	return result
}

// quotesNothing reports whether a result is known to have no text from the server. Hiding a word of such a well-known
// message would reveal that the password contains it.
func quotesNothing(result error) bool {
	_, isSystemError := errors.AsType[syscall.Errno](result)
	_, isTimeout := errors.AsType[TimeoutError](result)
	return isSystemError || isTimeout || isStandby(result)
}

// redactedError has a reason without secrets. It keeps its cause, whose type decides how the result counts.
type redactedError struct {
	reason string
	cause  error
}

func (e redactedError) Error() string { return e.reason }

func (e redactedError) Unwrap() error { return e.cause }
