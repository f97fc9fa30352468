// Package quota divides what API callers share, so that none can use up what a partner or another credential needs.
// docs/decisions/api.md has the design.
package quota

import "context"

// Account identifies whose use is counted. The zero value is that of callers without a credential.
type Account struct {
	// Credential is unique for each token, certificate name and local user.
	Credential string
	// Partner is the address of another director, or "". All directors have the same certificate name.
	Partner string
}

type accountKey struct{}

// WithAccount returns a context whose use is counted for an account.
func WithAccount(ctx context.Context, a Account) context.Context {
	return context.WithValue(ctx, accountKey{}, a)
}

// AccountOf returns the account of a request's context.
func AccountOf(ctx context.Context) Account {
	a, _ := ctx.Value(accountKey{}).(Account)
	return a
}
