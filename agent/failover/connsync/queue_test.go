package connsync

import (
	"slices"
	"testing"
)

func TestQueue_KeepsOnlyWhatAPeerNeeds(t *testing.T) {
	t.Parallel()
	inState := func(state byte) record { return slices.Replace(open(1), stateAt, portsAt, 0, state) }
	const closeWait = 7
	opened, halfClosed, ended, reset := open(1), inState(closeWait), inState(tcpTimeWait), inState(tcpClosed)

	for name, c := range map[string]struct{ earlier, sent, want []record }{
		"ends while queued":       {sent: []record{opened, open(2), halfClosed, ended}, want: []record{open(2)}},
		"is reset while queued":   {sent: []record{opened, reset}},
		"is half closed":          {sent: []record{opened, open(2), halfClosed}, want: []record{halfClosed, open(2)}},
		"reuses its ports":        {sent: []record{opened, ended, opened}, want: []record{opened}},
		"was copied":              {earlier: []record{opened}, sent: []record{opened, ended}, want: []record{ended}},
		"was copied, half closed": {earlier: []record{opened, halfClosed}, sent: []record{halfClosed, ended}, want: []record{ended}},
	} {
		q, known := newQueue(), newCache(MaxRecords)
		for _, r := range c.earlier {
			known.observe(r, Sent, 0)
		}
		for _, r := range c.sent {
			q.addOutgoing(r, known)
			known.observe(r, Sent, 0)
		}

		if got := slices.DeleteFunc(q.outgoing, func(r record) bool { return r == nil }); !slices.EqualFunc(got, c.want, slices.Equal) {
			t.Errorf("a connection that %s: %x, want %x", name, got, c.want)
		}
	}
}
