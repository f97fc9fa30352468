package keepalived

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// ~SEQ puts any number of remarks on one line. Comparing these pairwise would outlast the test run.
func TestManyRemarksOnOneLineAreDeduplicated(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	const n = 500_000
	all := make(remarks, n+1)
	for i := range all {
		all[i] = Remark{File: "a.conf", Line: 1, Text: itoa(i % n)}
	}
	if got := all.sorted(); len(got) != n || got[n-1] != all[n-1] {
		t.Errorf("got %d remarks, want %d in their original order", len(got), n)
	}
}

// miscChecks returns a service whose servers each run the same program with their own argument.
func miscChecks(prefix string, servers int) []byte {
	text := []byte("virtual_server 192.0.2.1 80 {\nprotocol TCP\n")
	for i := range servers {
		text = fmt.Appendf(text, "real_server 10.0.%d.%d 80 {\nMISC_CHECK {\nmisc_path \"/opt/check %s%d\"\n}\n}\n", i/250, 1+i%250, prefix, i)
	}
	return append(text, '}')
}

func TestAllocationsGrowLinearlyWithCheckScripts(t *testing.T) {
	allocations := func(servers int) float64 {
		return testing.AllocsPerRun(1, func() {
			if _, err := convert([]Input{{File: "a.conf"}}, [][]byte{miscChecks("a", servers)}, nil); err != nil {
				t.Fatal(err)
			}
		})
	}
	if few, many := allocations(200), allocations(800); many > 5*few {
		t.Errorf("%.0f allocations for 200 scripts, and %.0f for 800", few, many)
	}
}

func TestRenamedScriptsStayWithTheirServers(t *testing.T) {
	t.Parallel()
	c, err := configure([]Input{{File: "a.conf"}, {File: "b.conf"}}, [][]byte{miscChecks("a", 1), miscChecks("b", 2)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	commands := map[string]string{}
	for _, s := range c.scripts {
		commands[s.name] = strings.Join(s.Command, " ")
	}
	for i, r := range c.directors[1].services[0].servers {
		if got, want := commands[r.HealthCheck.Script.Name], "/opt/check b"+itoa(i); got != want {
			t.Errorf("%s runs %q, want %q", r.address, got, want)
		}
	}
}
