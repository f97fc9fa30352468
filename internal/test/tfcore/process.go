package tfcore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// process is a running provider.
type process struct {
	workspace *Workspace
	server    tfprotov6.ProviderServer
	// killed returns an error once the command is canceled.
	killed func() error
	slots  chan struct{}

	mu       sync.Mutex
	warnings strings.Builder
}

// diagnostic is a warning or an error in Terraform's format.
type diagnostic struct{ severity, summary, detail string }

func (d diagnostic) Error() string { return d.severity + ": " + d.summary + "\n\n" + d.detail + "\n" }

func failure(summary, detail string) error { return diagnostic{"Error", summary, detail} }

// withProvider starts a provider for the duration of work. It returns the warnings, followed by the errors.
func (w *Workspace) withProvider(ctx context.Context, run int, work func(context.Context, *process) error) (output string, err error) {
	server, exit := w.config.Provider(run)
	// The provider exits before it sees the cancellation, so that it cannot clean up.
	calls, cancel := context.WithCancel(context.WithoutCancel(ctx))
	finished := make(chan struct{})
	go func() {
		select {
		case <-ctx.Done():
		case <-finished:
		}
		exit()
		cancel()
	}()
	p := &process{workspace: w, server: server, killed: ctx.Err, slots: make(chan struct{}, cmp.Or(w.config.Parallelism, 10))}
	if err = p.loadSchemas(calls); err == nil {
		err = work(calls, p)
	}
	close(finished)
	<-calls.Done()
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return p.warnings.String() + err.Error(), err
	}
	return p.warnings.String(), nil
}

// report records the warnings among diags and returns the errors.
func (p *process) report(diags []*tfprotov6.Diagnostic) (err error) {
	if err := p.killed(); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, d := range diags {
		if d.Severity == tfprotov6.DiagnosticSeverityError {
			err = errors.Join(err, failure(d.Summary, d.Detail+location(d.Attribute)))
		} else {
			fmt.Fprintln(&p.warnings, diagnostic{"Warning", d.Summary, d.Detail})
		}
	}
	return err
}

// location names the argument whose source line Terraform would show.
func location(path *tftypes.AttributePath) string {
	if steps := path.Steps(); len(steps) > 0 {
		return fmt.Sprintf("\n\n  at %v", steps[0])
	}
	return ""
}

// schedule adds an operation on one object to a graph. It is subject to Pause and Parallelism.
func (p *process) schedule(ctx context.Context, g *graph, name string, operation func() error) *task {
	return g.add(name, func() error {
		if pause := p.workspace.config.Pause; pause != nil {
			select {
			case <-time.After(pause(name)):
			case <-ctx.Done():
			}
		}
		p.slots <- struct{}{}
		defer func() { <-p.slots }()
		if err := p.killed(); err != nil {
			return err
		}
		if err := operation(); err != nil {
			return fmt.Errorf("%w\n  with %s", err, name)
		}
		return nil
	})
}
