package cluster

import (
	"context"
	"iter"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type named string

func (n named) Status(context.Context) (*spec.Status, error) {
	return &spec.Status{Name: string(n)}, nil
}

func (named) Events(context.Context, uint64) iter.Seq2[spec.Event, error] { return nil }

func TestAskReadsEveryDirector(t *testing.T) {
	t.Parallel()
	c := New(Config{
		Name: "d1", Self: named("d1"), Partners: func() spec.Partners { return spec.Partners{"d2": "there"} },
		Open: func(_, endpoint string) (Director, error) { return named(endpoint), nil },
	})
	defer c.Close()
	if all := c.Ask(t.Context()).Directors; len(all) != 2 || all[0].Name != "d1" || all[1].Name != "there" {
		t.Errorf("%+v, want d1 and the director at its partner's endpoint", all)
	}
}
