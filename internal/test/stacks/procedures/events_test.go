package procedures

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestEventsGuide(t *testing.T) {
	testmark.Full(t, "TestEvents_ReportEveryChange")
	t.Parallel()
	s := afterTutorial(t)
	commandLine := guide(t, "api", "Command line")
	events := commandLine.commands(t)[0]
	stream := guide(t, "api", "HTTP stream").commands(t)[0]

	s.run(t, "d1", "systemctl stop nginx")
	s.awaitServer(t, "d2")

	events.line += " " + commandLine.quoted(t, "--since")
	s.awaitStream(t, events)
	s.awaitStream(t, stream)

	// A restart discards the events that this client has missed.
	s.run(t, "d1", "systemctl restart lvs-agent")
	s.run(t, admin, stream.line+" -w 'status %{http_code}'", "status 410")
	s.run(t, "d1", "systemctl start nginx")
}

// awaitStream starts a command that runs until the test ends, and waits until it has printed what the page shows.
func (s *site) awaitStream(t *testing.T, c command) {
	t.Helper()
	output, _ := s.start(t, c)
	must(t, lab.Await(t.Context(), func() error { return checkOutput(output.String(), c.shown...) }))
}
