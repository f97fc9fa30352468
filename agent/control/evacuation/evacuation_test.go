package evacuation

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

const maxSilence = 4 * heartbeatInterval

type fakeAgent struct {
	takes, hangs time.Duration
	err          error
	returned     chan struct{}
}

func (a fakeAgent) Alive() { time.Sleep(a.hangs) }

func (a fakeAgent) Evacuate(ctx context.Context, report func(string)) error {
	defer close(a.returned)

	report("waiting")
	select {
	case <-time.After(a.takes):
	case <-ctx.Done():
	}
	return a.err
}

func (fakeAgent) EvacuateForReboot(context.Context, func(string)) error {
	return errors.New("rebooting")
}

func TestRequestForAReboot(t *testing.T) {
	stop, err := Serve(t.Context(), fakeAgent{returned: make(chan struct{})})
	if err != nil {
		t.Fatal(err)
	}
	defer stop()

	if err := Request(t.Context(), os.Getpid(), Shutdown{Reboot: true}, time.Minute, func(string) {}); fmt.Sprint(err) != "rebooting" {
		t.Errorf("got %v, want the result of EvacuateForReboot", err)
	}
}

func TestRequest(t *testing.T) {
	for name, test := range map[string]struct {
		agent fakeAgent
		want  string
	}{
		"long evacuation": {fakeAgent{takes: maxSilence + heartbeatInterval}, "<nil>"},
		"failure":         {fakeAgent{err: errors.New("degraded")}, "degraded"},
		"agent hangs":     {fakeAgent{takes: time.Hour, hangs: maxSilence + heartbeatInterval}, "has not responded for 1s"},
	} {
		t.Run(name, func(t *testing.T) {
			test.agent.returned = make(chan struct{})
			stop, err := Serve(t.Context(), test.agent)
			if err != nil {
				t.Fatal(err)
			}
			defer stop()

			var progress string
			err = Request(t.Context(), os.Getpid(), Shutdown{}, maxSilence, func(line string) { progress += line + "\n" })
			if progress != "waiting\n" || !strings.HasSuffix(fmt.Sprint(err), test.want) {
				t.Errorf("got progress %q and error %v, want one line and %s", progress, err, test.want)
			}

			select {
			case <-test.agent.returned:
			case <-time.After(10 * time.Second):
				t.Error("the evacuation continues without its client")
			}
		})
	}
}

func TestRequestToAProcessThatDoesNotListen(t *testing.T) {
	if err := Request(t.Context(), os.Getpid(), Shutdown{}, time.Hour, nil); !strings.Contains(fmt.Sprint(err), "does not accept the request") {
		t.Errorf("got %v, want a rejection", err)
	}
}
