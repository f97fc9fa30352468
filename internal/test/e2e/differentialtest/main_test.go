// Package differentialtest generates keepalived configurations from a seed, and compares what the installed keepalived
// makes of each, in its configuration dump and the IPVS table, with the Terraform configuration that convert writes.
// Every difference needs a TODO about that statement. It knows the converter only by its output.
package differentialtest

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

var (
	firstSeed = flag.Uint64("seed", 1, "seed of the first configuration")
	count     = flag.Uint64("configurations", 28, "number of configurations, with consecutive seeds")
	only      = flag.String("only", "", "vrrp or ipvs: skip the other half; vrrp needs no guest, and omits connection sync on a kernel without IPVS")
)

func TestMain(m *testing.M) {
	if flag.Parse(); *only == "vrrp" {
		lab.Main(m, lab.NeedRoot, lab.NeedKeepalived)
	}
	lab.Main(m, lab.NeedIPVS, lab.NeedIPVSAdm, lab.NeedKeepalived)
}

// batches generates the configurations, grouped by the keepalived process that runs them.
func batches() (list [][]*configuration) {
	hasIPVS, open := lab.HasIPVS(), map[uint64]int{}
	for seed := *firstSeed; seed < *firstSeed+*count; seed++ {
		switch c := generate(seed); {
		case c.balances && *only != "vrrp":
			batch := seed / 2 / slots
			if _, has := open[batch]; !has {
				open[batch], list = len(list), append(list, nil)
			}
			list[open[batch]] = append(list[open[batch]], c)
		case !c.balances && *only != "ipvs":
			if !hasIPVS {
				c.withoutSync()
			}
			list = append(list, []*configuration{c})
		}
	}
	return list
}

// maxFailures is how many configurations are printed before the test stops.
const maxFailures = 25

func TestNoSilentDifference(t *testing.T) {
	o, file := newOracle(t), filepath.Join(t.TempDir(), "keepalived.conf")
	write := func(configurations ...*configuration) {
		var b strings.Builder
		for _, c := range configurations {
			b.WriteString(c.text())
		}
		if err := os.WriteFile(file, []byte(b.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var total tally
	failures := 0
	for queue := batches(); len(queue) > 0 && failures < maxFailures; queue = queue[1:] {
		batch := queue[0]
		write(batch...)
		found, accepted := o.run(t, file, batch[0].balances)
		if !accepted {
			if len(batch) > 1 { // find the configuration that keepalived rejects
				queue = slices.AppendSeq(queue, slices.Chunk(batch, (len(batch)+1)/2))
			} else {
				total.rejected++
			}
			continue
		}
		for _, c := range batch {
			want := maps.Clone(found)
			maps.DeleteFunc(want, func(k key, _ string) bool { return len(batch) > 1 && !c.defines(k.owner) })
			write(c)
			result, err := keepalived.Convert([]keepalived.Input{{Director: director, File: file}})
			if err != nil {
				t.Fatalf("seed %d: %v\n%s", c.seed, err, c.numbered())
			}
			if silent := total.compare(c, want, convertedFacts(t, result.Main), result.Remarks); len(silent) > 0 {
				failures++
				t.Errorf("seed %d (repeat it with -seed %[1]d -configurations 1):\n%s\n\n%s", c.seed, strings.Join(silent, "\n"), c.numbered())
			}
		}
	}
	t.Log(total)
	if *count >= 20 && (total.rejected > total.configurations/4 || total.equal < 4*total.reported()) {
		t.Error("too little was compared: keepalived rejects too many configurations, or TODOs excuse too many fields")
	}
}

// tally counts what was compared.
type tally struct {
	configurations, rejected, equal, silent int
	// todos counts the differences that have a TODO, by field.
	todos map[string]int
}

func (n tally) reported() (sum int) {
	for _, one := range n.todos {
		sum += one
	}
	return sum
}

func (n tally) String() string {
	var fields []string
	for _, field := range slices.Sorted(maps.Keys(n.todos)) {
		fields = append(fields, fmt.Sprintf("%s %d", field, n.todos[field]))
	}
	return fmt.Sprintf("compared %d configurations (keepalived rejected %d more) and %d fields: %d equal, %d silently different, %d different with a TODO (%s)",
		n.configurations, n.rejected, n.equal+n.silent+n.reported(), n.equal, n.silent, n.reported(), strings.Join(fields, ", "))
}

// compare returns the differences without a TODO. An object that only one side has is one difference.
func (n *tally) compare(c *configuration, want, got facts, remarks []keepalived.Remark) (silent []string) {
	if n.configurations++; n.todos == nil {
		n.todos = map[string]int{}
	}
	all := maps.Clone(want)
	maps.Copy(all, got)
	for k := range all {
		switch {
		case slices.ContainsFunc(k.parents(), func(p key) bool { return want[p] != got[p] }):
		case want[k] == "" && got[k] == "", k.field == hasScript: // track_script covers a missing script
		case want[k] == got[k]:
			n.equal++
		case slices.ContainsFunc(remarks, func(r keepalived.Remark) bool { return c.excuses(r, k) }):
			n.todos[k.field]++
		default:
			n.silent++
			silent = append(silent, fmt.Sprintf("DIFFERENCE %s: keepalived %q, converted %q", k, want[k], got[k]))
		}
	}
	slices.Sort(silent)
	return silent
}
