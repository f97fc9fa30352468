package provider

import (
	"context"
	"runtime"
	"testing"
	"weak"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
)

type requestValueKey struct{}

func TestFinishedRequestDoesNotKeepItsContext(t *testing.T) {
	t.Parallel()
	s, err := newServer(New("test")())
	if err != nil {
		t.Fatal(err)
	}

	value := new([1024]byte)
	kept := weak.Make(value)
	ctx := context.WithValue(context.WithoutCancel(t.Context()), requestValueKey{}, value)
	if _, err := s.ReadResource(ctx, &tfprotov6.ReadResourceRequest{TypeName: "lvs_real_server"}); err != nil {
		t.Fatal(err)
	}

	runtime.GC()
	if kept.Value() != nil {
		t.Error("a value of the context is still in memory")
	}
	runtime.KeepAlive(s)
}

func TestRunningRequestHasTheValuesAndTheCancellationOfItsContext(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(context.WithValue(t.Context(), requestValueKey{}, "logger"))
	defer interrupt()

	_, err := callAndRelease(ctx, func(ctx context.Context, want string) (struct{}, error) {
		derived, cancel := context.WithCancel(ctx)
		defer cancel()
		if got := derived.Value(requestValueKey{}); got != want || derived.Err() != nil {
			t.Errorf("the context has the value %v and the error %v, want %s and none", got, derived.Err(), want)
		}

		interrupt()
		return struct{}{}, derived.Err()
	}, "logger")
	if err == nil {
		t.Error("the handler was not canceled")
	}
}
