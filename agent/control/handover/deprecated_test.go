package handover

import (
	"errors"
	"testing"
	"time"
)

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	s, theirs := between(t)
	if err := s.conn.send(message{Step: Offer, Protocol: Protocol, StatePath: "/state.db"}, nil); err != nil {
		t.Fatal(err)
	}
	p, err := accept(theirs)
	if err != nil {
		t.Fatal(err)
	}
	var got body
	err = errors.Join(
		p.Say(Prepared, "2"), s.Await(t.Context(), Prepared, time.Minute),
		s.Give(State, body{"state"}), p.Await(t.Context(), State, &got), p.Close(),
	)
	if err != nil || p.Place() != "/state.db" || s.Version() != "2" || got.Text != "state" {
		t.Errorf("place %q, version %q, body %q, error %v", p.Place(), s.Version(), got.Text, err)
	}
}
