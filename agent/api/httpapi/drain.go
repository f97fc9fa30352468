package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type drainInput struct {
	ServerPath
	Cluster bool `query:"cluster" doc:"the request is meant for all directors, so one that misses it copies it from this one"`
}

// registerDrain adds the routes that begin and end the maintenance of a real server.
func registerDrain(h huma.API, a *api) {
	servers := realServerKind()
	path := servers.Route + "/drain"
	tags := []string{servers.Kind.String() + "s"}

	huma.Register(h, huma.Operation{
		OperationID: "drain-real-server", Method: http.MethodPost, Path: path, Tags: tags, DefaultStatus: http.StatusOK,
		Summary: "Drain a real server: it gets no new connections until the drain ends, and its spec is unchanged",
	}, func(ctx context.Context, in *drainInput) (*objectOutput[spec.RealServer, spec.RealServerStatus], error) {
		released, err := a.drainStaged(ctx, in.key())
		if err != nil {
			return nil, err
		}
		if released != nil {
			return servers.output(a.director.StatusOf(ctx, servers.Kind, in.key()), http.StatusOK, in.key(), *released), nil
		}

		if err := a.setDrain(ctx, "drain", in, beginDrain); err != nil {
			return nil, err
		}
		return servers.get(ctx, a, in.key())
	})

	huma.Register(h, huma.Operation{
		OperationID: "end-drain-real-server", Method: http.MethodDelete, Path: path, Tags: tags,
		DefaultStatus: http.StatusNoContent,
		Summary:       "End the drain of a real server",
	}, func(ctx context.Context, in *drainInput) (*struct{}, error) {
		return nil, a.setDrain(ctx, "end drain", in, endDrain)
	})

	huma.Register(h, huma.Operation{
		OperationID: "move-flows-of-real-server", Method: http.MethodPost, Path: servers.Route + "/move-flows", Tags: tags,
		DefaultStatus: http.StatusNoContent,
		Summary:       "Take a drained real server out of the IPVS table, so that its UDP flows move to the other servers",
	}, func(ctx context.Context, in *ServerPath) (*struct{}, error) {
		return nil, a.moveFlows(ctx, in.key())
	})
}

// moveFlows stores nothing, but needs the same permission as a drain.
func (a *api) moveFlows(ctx context.Context, key string) error {
	parsed, _ := spec.ParseServerKey(key) // an invalid key finds no server
	doing := fmt.Sprintf("move the flows of real server %q", key)

	_, err := a.update(ctx, permitted(ctx, spec.KindDrain, key, func(d spec.Desired) ([]spec.Change, error) {
		if _, exists := d.RealServers.Get(parsed); !exists {
			return nil, noSuchObject(spec.KindRealServer, key)
		}
		return nil, nil
	}))
	if err != nil {
		return a.errorBeforeStore(err, doing)
	}

	err = a.config.MoveFlows(ctx, parsed)
	if stay, is := errors.AsType[spec.FlowsStayError](err); is {
		return newProblem(http.StatusConflict, stay.Error(), nil)
	}
	if err == nil {
		a.audit(ctx, "move flows", spec.KindRealServer, key, "", "")
	}
	return a.errorAfterStore(err, doing)
}

// drainDecision returns the drain that a real server should have, or nil for none. current is valid if isDraining is set.
type drainDecision func(key string, current spec.Drain, isDraining bool) (*spec.Drain, error)

func beginDrain(key string, current spec.Drain, isDraining bool) (*spec.Drain, error) {
	switch {
	case current.Removes():
		return nil, newProblem(http.StatusConflict, fmt.Sprintf("real server %q is being removed: put it first to keep it", key), nil)
	case isDraining:
		return &current, nil
	}
	return &spec.Drain{Since: time.Now()}, nil
}

func endDrain(key string, current spec.Drain, _ bool) (*spec.Drain, error) {
	if current.Removes() {
		return nil, newProblem(http.StatusConflict, fmt.Sprintf("real server %q is being removed: put it to keep it", key), nil)
	}
	return nil, nil
}

// drainStaged starts the removal of a deleted server that a stage keeps in service, and returns its spec. It returns nil
// for any other server.
func (a *api) drainStaged(ctx context.Context, key string) (released *spec.RealServer, _ error) {
	parsed, _ := spec.ParseServerKey(key) // an invalid key finds no server
	doing := fmt.Sprintf("drain real server %q", key)

	_, err := a.update(ctx, permitted(ctx, spec.KindDrain, key, func(d spec.Desired) ([]spec.Change, error) {
		changes := staging.Release(d, parsed, time.Now())
		if changes != nil {
			released = new(d.Stages[parsed.VirtualServer].Servers[parsed.Address])
		}
		return changes, nil
	}))
	if err != nil || released == nil {
		return nil, a.errorBeforeStore(err, doing)
	}

	a.audit(ctx, "drain", spec.KindRealServer, key, "", "")
	return released, a.errorAfterStore(a.apply(ctx, spec.KindRealServer, key), doing)
}

// setDrain stores and applies the drain that decide returns. what is the name of the change in the audit log.
func (a *api) setDrain(ctx context.Context, what string, in *drainInput, decide drainDecision) error {
	key := in.key()
	parsed, _ := spec.ParseServerKey(key) // an invalid key finds no server

	var before, after string
	changes := permitted(ctx, spec.KindDrain, key, func(d spec.Desired) ([]spec.Change, error) {
		current, isDraining := d.Drains.Get(parsed)
		_, isConfigured := d.RealServers.Get(parsed)
		isKnown := isConfigured || isDraining
		if !isKnown {
			return nil, noSuchObject(spec.KindRealServer, key)
		}

		next, err := decide(key, current, isDraining)
		if err != nil {
			return nil, err
		}
		staysInService := !isDraining && next == nil
		keepsDrain := isDraining && next != nil && spec.Equal(current, *next)
		if staysInService || keepsDrain {
			return nil, nil
		}

		change := spec.Change{Kind: spec.KindDrain, Key: key}
		if isDraining {
			before = spec.ETag(current)
		}
		if next != nil {
			change.Value = *next
			after = spec.ETag(*next)
		}
		return []spec.Change{change}, nil
	})

	err := a.config.DecideDrain(parsed, in.Cluster, func() error {
		_, err := a.update(ctx, changes)
		return err
	})
	if err != nil {
		return a.errorBeforeStore(err, fmt.Sprintf("store the drain of real server %q", key))
	}

	if before != after {
		a.audit(ctx, what, spec.KindRealServer, key, before, after)
	}
	return a.errorAfterStore(a.apply(ctx, spec.KindRealServer, key),
		fmt.Sprintf("the drain of real server %q is stored but could not be applied; the agent will retry", key))
}

// parseDrainTimeout returns the requested drain timeout, or nil if it is unset.
func parseDrainTimeout(text string) (*spec.Duration, error) {
	if text == "" {
		return nil, nil
	}

	var timeout spec.Duration
	err := timeout.UnmarshalText([]byte(text))
	if err == nil {
		if errs := spec.ValidateDrainTimeout(timeout); errs != nil {
			err = errs
		}
	}
	if err != nil {
		return nil, newProblem(http.StatusUnprocessableEntity, "drain: "+err.Error(), nil)
	}
	return &timeout, nil
}
