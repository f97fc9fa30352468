package view

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/mattn/go-runewidth"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// busy is the status of a director with long names, and a response that contains terminal escape sequences.
func busy() spec.Status {
	service := func(state string, servers map[string]spec.RealServerStatus) spec.VirtualServerStatus {
		return spec.VirtualServerStatus{VirtualServerState: spec.VirtualServerState{State: state}, RealServers: servers}
	}
	healthy := spec.RealServerStatus{RealServerState: spec.RealServerState{Healthy: true, Weight: 100}, ActiveConnections: 3}
	refused := spec.RealServerStatus{RealServerState: spec.RealServerState{Reason: "status 503: \x1b]0;owned\x07\x1b[2J\u202eout of order, 故障しています"}}
	return spec.Status{
		Name: "d1", Version: "1.0.0", Dataplane: "kernel", IPVS: spec.IPVSStatus{Available: true, Version: "1.2.1"},
		WarningFields: spec.Warnings{{Code: spec.WarningCertificateEnds, Message: "the certificate /etc/lvs-agent/server.pem expires on 2027-03-31, and clients reject it from then on"}}.Fields(),
		VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": {VRRPInstanceState: spec.VRRPInstanceState{
			State: spec.InstanceBackup, EffectivePriority: 100, ActiveRouter: "192.0.2.12", Reason: "waits for preempt_delay"}}},
		VirtualServers: map[string]spec.VirtualServerStatus{
			"shop-blue-frontend":  service(spec.ServiceUp, map[string]spec.RealServerStatus{"192.0.2.21:80": healthy}),
			"shop-green-frontend": service(spec.ServiceDown, map[string]spec.RealServerStatus{"[2001:db8:0:1::21]:8080": refused}),
		},
	}
}

func TestTablesFitNarrowWindows(t *testing.T) {
	t.Parallel()
	var got strings.Builder
	PrintStatus(Screen{Writer: &got, columns: 60}, busy(), nil, time.Now())
	want := `d1  1 virtual server down, 1 real server unhealthy, 1
    warning
CAUSE: d1: real server [2001:db8:0:1::21]:8080 of
shop-green-frontend is unhealthy: status 503: ]0;owned [2J
out of order, 故障しています
NEXT: start or repair the service on
[2001:db8:0:1::21]:8080. For details, run on d1:
    journalctl -u lvs-agent -n 50

lvs-agent 1.0.0, kernel data plane, IPVS 1.2.1, revision 0
WARNING: the certificate /etc/lvs-agent/server.pem expires
on 2027-03-31, and clients reject it from then on

VRRP      STATE   PRIORITY  SINCE  ACTIVE      REASON
INSTANCE                           ROUTER
web       backup  100       -      192.0.2.12  waits for
                                               preempt_delay

VIRTUAL SERVER             STATE      WEIGHT  OPEN  SHARE
  REAL SERVER
    TRAFFIC
shop-blue-frontend         up         0
  192.0.2.21:80            healthy    100     3     100%
                                                    expected
    in service
shop-green-frontend        down       0
  [2001:db8:0:1::21]:8080  unhealthy  0       0     -
    failed check: status 503: ]0;owned [2J out of order,
    故障しています
`
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("printed (-want +got):\n%s", diff)
	}
}

// At any width, no line overflows, no text is lost, and the only escape sequences are colors.
func TestTablesFitEveryWindow(t *testing.T) {
	t.Parallel()
	colors := regexp.MustCompile(`\x1b\[(1|31|32|33|0)m`)
	letters := func(text string) map[rune]int {
		count := map[rune]int{}
		for _, r := range colors.ReplaceAllString(text, "") {
			if r != ' ' && r != '\n' {
				count[r]++
			}
		}
		return count
	}
	show := func(columns int) string {
		var text strings.Builder
		PrintStatus(Screen{Writer: &text, columns: columns, colors: true}, busy(), nil, time.Now())
		one := busy()
		PrintCluster(Screen{Writer: &text, columns: columns, colors: true}, spec.Cluster{Directors: []spec.ClusterDirector{{Name: "d1", Status: &one}, {Name: "d2", Status: &one}}})
		return text.String()
	}
	all := letters(show(0))
	for columns := 60; columns <= 200; columns++ {
		text := show(columns)
		for line := range strings.Lines(text) {
			line = strings.TrimSuffix(colors.ReplaceAllString(line, ""), "\n")
			if strings.ContainsFunc(line, func(r rune) bool { return r < ' ' || r == 0x7f || r == '\u202e' }) {
				t.Fatalf("%q sends more than text", line)
			}
			if runewidth.StringWidth(line) > columns {
				t.Fatalf("%q does not fit into %d columns", line, columns)
			}
		}
		if diff := cmp.Diff(all, letters(text)); diff != "" {
			t.Fatalf("with %d columns the letters differ (-all +got):\n%s\n%s", columns, diff, text)
		}
	}
}

func TestWrap(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][]string{
		"":                    {""},
		"fits":                {"fits"},
		"two words":           {"two", "words"},
		"shop-blue-frontend":  {"shop-", "blue-", "fronten", "d"},
		"a [2001:db8::21]:80": {"a", "[2001:", "db8::", "21]:80"},
		"without_end":         {"without", "_end"},
		"故障しています":             {"故障し", "ていま", "す"},
	} {
		if diff := cmp.Diff(want, wrap(text, 7)); diff != "" {
			t.Errorf("%q (-want +got):\n%s", text, diff)
		}
	}
}

// Not parallel, because it changes the environment.
func TestColorsRequireTerminalSupport(t *testing.T) {
	read, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = read.Close(), write.Close() }()
	terminal := openTerminal(t, 80)
	for _, tt := range []struct {
		on            *os.File
		kind, noColor string
		want          Screen
	}{
		{terminal, "xterm-256color", "", Screen{terminal, 80, true, false}},
		{terminal, "xterm-256color", "1", Screen{terminal, 80, false, false}},
		{terminal, "dumb", "", Screen{terminal, 80, false, false}},
		{terminal, "", "", Screen{terminal, 80, false, false}},
		{write, "xterm-256color", "", Screen{write, 0, false, false}},
	} {
		t.Setenv("TERM", tt.kind)
		t.Setenv("NO_COLOR", tt.noColor)
		if got := ScreenOf(tt.on); got != tt.want {
			t.Errorf("TERM=%s NO_COLOR=%s on %s: %+v, want %+v", tt.kind, tt.noColor, tt.on.Name(), got, tt.want)
		}
	}
}

// openTerminal returns a pseudo terminal of a width.
func openTerminal(t *testing.T, columns uint16) *os.File {
	t.Helper()
	open := func(name string) *os.File {
		file, err := os.OpenFile(name, os.O_RDWR|unix.O_NOCTTY, 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = file.Close() })
		return file
	}
	master := int(open("/dev/ptmx").Fd())
	number, err := unix.IoctlGetInt(master, unix.TIOCGPTN)
	if err = errors.Join(err, unix.IoctlSetPointerInt(master, unix.TIOCSPTLCK, 0),
		unix.IoctlSetWinsize(master, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: columns})); err != nil {
		t.Fatal(err)
	}
	return open(fmt.Sprintf("/dev/pts/%d", number))
}
