package advicetest

import (
	"cmp"
	"fmt"
	"net"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// incident is a fault, and what an operator must get from status. Expectations are regular expressions.
// If status has a NEXT line, the row needs repairs or shows.
type incident struct {
	name          string
	layout, fault func(*site)
	// lasts delays the reading, if wrong advice would appear only after a timer.
	lasts time.Duration
	// readOn is where the operator runs status. It defaults to d1.
	readOn string

	client               experience
	verdict, cause, next string
	// never must not match any of the three lines.
	never string

	// repairs means that the client is served after the command, and that the cause is gone.
	repairs bool
	// shows matches evidence in the command's output that status did not have.
	shows string
}

func (i incident) run(t *testing.T) {
	i.readOn = cmp.Or(i.readOn, "d1")
	s := newSite(t, i.layout)
	i.fault(s)
	if *survey > 0 {
		i.survey(s)
		return
	}
	time.Sleep(i.lasts)

	var said report
	s.await(func() error {
		got := s.experience()
		said = s.status(i.readOn)
		if mismatch := i.mismatch(said, got); mismatch != "" {
			return fmt.Errorf("%s. The client is %s, and status says:\n%s", mismatch, got, said.text)
		}
		return nil
	})
	t.Logf("the client is %s:\n%s", i.client, said)

	if said.next != "" {
		i.follow(s, said)
	}
}

// mismatch returns the first expectation that is not met, or "".
func (i incident) mismatch(said report, got experience) string {
	expectsStep := i.repairs || i.shows != ""

	switch {
	case got != i.client:
		return "the client should be " + i.client.String()
	case said.contradicts(got):
		return "the verdict contradicts the client"
	case !matches(i.verdict, said.verdict):
		return "the verdict should match " + i.verdict
	case !matches(i.cause, said.cause):
		return "CAUSE should match " + i.cause
	case !matches(i.next, said.next):
		return "NEXT should match " + i.next
	case i.never != "" && matches(i.never, said.String()):
		return "nothing should match " + i.never
	case expectsStep != (said.next != ""):
		return "the row and status disagree on whether there is a next step"
	}
	return ""
}

// follow runs NEXT, and checks that it helps and does no harm.
func (i incident) follow(s *site, said report) {
	// New requests would not notice a needless failover, but this connection does.
	var session net.Conn
	if i.client == served {
		lab.Eventually(s.t, "the client connects", func() bool {
			session = s.openSession()
			return session != nil
		})
	}

	output := s.followNext(said)
	if session != nil {
		if !s.protocol.succeeds(session, 10*requestTimeout) {
			s.t.Error("the command broke the client's connection")
		}
		_ = session.Close()
	}

	if i.repairs {
		i.awaitRepair(s)
		return
	}

	evidence := regexp.MustCompile(i.shows).FindString(output)
	if evidence == "" {
		s.t.Errorf("the command's output does not match %s", i.shows)
	} else if strings.Contains(said.text, evidence) {
		s.t.Errorf("the command only repeats %q from status", evidence)
	}

	s.await(func() error {
		if got := s.experience(); got < i.client {
			return fmt.Errorf("after the command, the client is %s", got)
		}
		return nil
	})
}

func (i incident) awaitRepair(s *site) {
	s.await(func() error {
		got, said := s.experience(), s.status(i.readOn)
		persists := matches(i.cause, said.cause) && matches(i.next, said.next)
		if got != served || said.contradicts(got) || persists {
			return fmt.Errorf("after the command, the client is %s, and status says:\n%s", got, said)
		}
		return nil
	})
}

// survey prints what a new row has to be judged by.
func (i incident) survey(s *site) {
	time.Sleep(*survey)
	said := s.status(i.readOn)
	s.t.Logf("the client is %s:\n%s", s.experience(), said)

	if said.next != "" {
		s.followNext(said)
		s.t.Logf("afterward, the client is %s", s.experience())
	}
}
