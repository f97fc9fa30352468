package keepalived

import (
	"strings"
	"testing"
)

func TestEachDirectorKeepsItsCommands(t *testing.T) {
	t.Parallel()
	check := func(command string) string { return trackingScript(`"`+command+`"`, "") }
	hook := func(command string) string { return instanceOf("web", 51, `notify_master "`+command+`"`) }
	group := func(command string) string {
		return "vrrp_sync_group g {\ngroup {\na\nb\n}\nnotify \"" + command + "\"\n}\n"
	}
	a, b, plain := instanceOf("a", 1, ""), instanceOf("b", 2, ""), instanceOf("web", 51, "")
	const (
		ownArguments = `commands = { d1 = ["/x", "1"], d2 = ["/x", "2"] }`
		bothAllowed  = `allow { arguments = ["1"] } allow { arguments = ["2"] }`
	)

	for name, c := range map[string]struct{ files, want, not []string }{
		"equal commands": {[]string{check("/x 1"), check("/x 1")}, []string{`command = ["/x", "1"]`}, []string{"commands ="}},
		"a check":        {[]string{check("/x 1"), check("/x 2")}, []string{ownArguments}, []string{"command =", "differ in"}},
		"two of three agree": {[]string{check("/x 1"), check("/x 1"), check("/x 3")},
			[]string{`d2 = ["/x", "1"]`, `d3 = ["/x", "3"]`}, []string{"command ="}},
		"the third lacks the check": {[]string{check("/x 1"), check("/x 2"), plain},
			[]string{`command = ["/x", "1"] ` + ownArguments, "d3 gets that of d1"}, nil},
		"the interval differs too": {[]string{check("/x 1"), trackingScript("\"/x 2\"\ninterval 7", "")},
			[]string{ownArguments, `differ in this script (interval`}, nil},
		"other programs": {[]string{check("/x"), check("/y")},
			[]string{`Only for d1. program "/x"`, `Only for d2. program "/y"`, "in agent.hcl on d2"}, nil},
		"a system program": {[]string{check("/bin/x 1"), check("/bin/x 2")}, []string{bothAllowed}, []string{"Only for"}},
		"built-in checks that differ": {[]string{check("nc -z localhost 81"), trackingScript("\"nc -z localhost 82\"\nuser app", "")},
			[]string{`d2 = ["/usr/bin/nc", "-z", "localhost", "82"]`, `"82"] user = "app"`}, []string{"tcp =", "Not needed"}},
		"one built-in check": {[]string{check("nc -z localhost 80"), check("nc -z 192.0.2.12 80")},
			[]string{`d1 = ["/usr/bin/nc", "-z", "localhost", "80"]`, `arguments = ["-z", "192.0.2.12", "80"]`}, []string{"tcp ="}},
		"equal built-in checks": {[]string{check("nc -z localhost 80"), check("nc -z 127.0.0.1 80")}, []string{"tcp ="}, []string{"commands ="}},
		"a process and programs": {[]string{check("killall -0 x"), check("/x 2"), check("/x 3")},
			[]string{"differ in this script"}, []string{"commands ="}},
		"a hook":                   {[]string{hook("/x 1"), hook("/x 2")}, []string{ownArguments, bothAllowed}, []string{"command =", "differs"}},
		"the third lacks the hook": {[]string{hook("/x 1"), hook("/x 2"), plain}, []string{ownArguments, "command =", "d3 lacks the hook"}, nil},
		"the first lacks the hook": {[]string{plain, hook("/x 2")}, []string{"omitted, because d1 lacks it"}, nil},
		"a sync group":             {[]string{group("/x 1") + a + b, group("/x 2") + a + b}, []string{ownArguments, bothAllowed}, []string{"lacks"}},
		"a reordered sync group":   {[]string{group("/x 1") + a + b, group("/x 2") + b + a}, []string{ownArguments, bothAllowed}, []string{"lacks"}},
	} {
		got := textOf(convertTexts(t, c.files...))
		for _, want := range c.want {
			if !strings.Contains(got, want) {
				t.Errorf("%s: no %q in %s", name, want, got)
			}
		}
		for _, not := range c.not {
			if strings.Contains(got, not) {
				t.Errorf("%s: %q in %s", name, not, got)
			}
		}
	}
}

func TestComparisonReportsOnlyABorrowedCommand(t *testing.T) {
	t.Parallel()
	for third, want := range map[string]bool{trackingScript(`"/x 3"`, ""): false, instanceOf("web", 51, ""): true} {
		texts := [][]byte{[]byte(trackingScript(`"/x 1"`, "")), []byte(trackingScript(`"/x 2"`, "")), []byte(third)}
		x, err := expect([]Input{{File: "d1.conf"}, {File: "d2.conf"}, {File: "d3.conf"}}, texts, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := x.Compare(Machine{}); got.Differ() != want {
			t.Errorf("want a difference: %t, got %v", want, got)
		}
	}
}
