package stacks

import (
	"errors"
	"testing"
	"time"
)

func second(n int) time.Time { return time.Unix(int64(n), 0) }

// timeline has a character for each second: the number of the director that serves, or a dot. The status is read at its end.
func timeline(seconds, status string) history {
	h := history{began: second(0), ended: second(len(seconds))}
	for i, server := range seconds {
		if server == '.' {
			continue
		}
		for _, offset := range []time.Duration{250 * time.Millisecond, 750 * time.Millisecond} {
			h.responses = append(h.responses, response{id: len(h.responses), at: second(i).Add(offset), server: "d" + string(server)})
		}
	}

	h.statuses = []Status{{Asked: h.ended, Answered: h.ended, Text: status, AllIsWell: status == "all is well"}}
	return h
}

func TestGapIncludesAnOutageAtTheEnd(t *testing.T) {
	for seconds, want := range map[string]time.Duration{"1..2.2": 2500 * time.Millisecond, "1.2...": 3250 * time.Millisecond} {
		if h := timeline(seconds, ""); h.gap(h.began, h.ended) != want {
			t.Errorf("%s: the gap is %s, want %s", seconds, h.gap(h.began, h.ended), want)
		}
	}
}

func TestOnlyAcknowledgedWritesAreLost(t *testing.T) {
	if lost := timeline("1.2", "").lost(map[int]bool{0: true, 2: true, 3: true, 99: true}); lost != 1 {
		t.Errorf("%d writes are lost, want 1", lost)
	}
}

func TestStatusMustAgreeWithTheClient(t *testing.T) {
	for _, test := range []struct {
		seconds, status string
		wrong           bool
	}{
		{"1.........", "all is well", true},
		{"1.........", "not served: web", false},
		{"11111111..", "all is well", false},
		{"1111111111", "not served: web", true},
		{"111111..22", "not served: web", false},
	} {
		if err := timeline(test.seconds, test.status).checkStatuses(); (err != nil) != test.wrong {
			t.Errorf("%s with %q: %v", test.seconds, test.status, err)
		}
	}
}

func TestOutcomeMustMatchTheFault(t *testing.T) {
	for _, test := range []struct {
		fault                    Fault
		seconds, status          string
		wrongServer, wrongStatus bool
	}{
		{Fault{}, "1.222", "not redundant", false, false},
		{Fault{}, "11111", "not redundant", true, false},
		{Fault{}, "121222", "not redundant", true, false},
		{Fault{}, "12333", "not redundant", true, false},
		{Fault{}, "1.221", "not redundant", true, false},
		{Fault{}, "1.222", "all is well", false, true},
		{Fault{}, "1....", "not redundant", true, true},
		{Fault{Mentions: "replication"}, "1.222", "not redundant", false, true},
		{Fault{Server: Stays, Recovers: true}, "12111", "all is well", true, false},
		{Fault{Server: Nowhere}, "1....", "not served", false, false},
	} {
		r := test.fault.judge(timeline(test.seconds, test.status), true)
		r.WrongServer = errors.Join(r.WrongServer, test.fault.checkMoves(r.Servers))
		if (r.WrongServer != nil) != test.wrongServer || (r.WrongStatus != nil) != test.wrongStatus {
			t.Errorf("%s with %q: server: %v, status: %v", test.seconds, test.status, r.WrongServer, r.WrongStatus)
		}
	}
}

func TestCostBeyondALimitIsWrong(t *testing.T) {
	limited := Fault{Limit: &Cost{Gap: time.Second, Lost: 2}}

	for name, c := range map[string]struct {
		fault    Fault
		result   Result
		failures int
		wrong    bool
	}{
		"at the limits":       {fault: limited, result: Result{Gap: time.Second, Lost: 2}, failures: 9},
		"a longer gap":        {fault: limited, result: Result{Gap: 2 * time.Second}, wrong: true},
		"more lost writes":    {fault: limited, result: Result{Lost: 3}, wrong: true},
		"no limit on the gap": {fault: Fault{Limit: &Cost{}}, result: Result{Gap: time.Hour}},
		"one reset":           {fault: Fault{Server: Undisturbed}, failures: 1, wrong: true},
	} {
		if err := c.fault.checkCost(c.result, c.failures); (err != nil) != c.wrong {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestStatusMayReportAnOutageAsItBegins(t *testing.T) {
	for seconds, wrong := range map[string]bool{"111111111...": false, "1111111111..": true} {
		h := timeline(seconds, "not served")
		h.statuses[0].Asked, h.statuses[0].Answered = second(9), second(9)

		if err := h.checkStatuses(); (err != nil) != wrong {
			t.Errorf("%s: %v", seconds, err)
		}
	}
}
