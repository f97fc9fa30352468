package bench

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// Agent is the name of this project's program in reports.
const Agent = "lvs-agent"

// Report is what one part of a command has measured. Every command of make bench prints it in the same way and keeps it
// in a file, from which the guide is written.
type Report struct {
	// Part is the command and its part, which is also the name of the file.
	Part string
	// Flags are the flags that changed the workload from its defaults.
	Flags []string `json:",omitempty"`
	Lines []Line
	// Machine is where it was measured, and At when.
	Machine Machine
	At      time.Time
	// Earlier has the previous runs, newest first. See Merge.
	Earlier []Report `json:",omitempty"`
}

// Line is one thing that was measured, for the agent and for its peers.
type Line struct {
	// What is "scenario: metric", or an indented metric that belongs to the previous line's scenario.
	What string
	Unit Unit
	// Of has the values of each program, the agent's first.
	Of     []Values
	Bound  Bound
	Missed bool `json:",omitempty"`
	// ControlBelow is the limit of a control, and 0 for other lines. See AddControl.
	ControlBelow float64 `json:",omitempty"`
}

// Values are the values of a program, one for each run.
type Values struct {
	Program string
	Values  []float64
}

// Ours are values of the agent.
func Ours(v ...float64) Values { return Values{Agent, v} }

// Peer are values of another program.
func Peer(program string, v ...float64) Values { return Values{program, v} }

// In returns durations in seconds.
func In(d ...time.Duration) []float64 {
	all := make([]float64, len(d))
	for i := range d {
		all[i] = d[i].Seconds()
	}
	return all
}

// Median returns the middle value.
func (v Values) Median() float64 {
	s := slices.Sorted(slices.Values(v.Values))
	return (s[(len(s)-1)/2] + s[len(s)/2]) / 2
}

func (v Values) least() float64    { return slices.Min(v.Values) }
func (v Values) greatest() float64 { return slices.Max(v.Values) }

// Bound is a limit on the agent's median. The zero value is no limit.
type Bound struct {
	Below   float64 `json:",omitempty"`
	AtLeast float64 `json:",omitempty"`
	// Times is how many times the first peer's median it may be.
	Times float64 `json:",omitempty"`
	// Regression is how many times the worst published median it may be. It replaces Below, and needs a line with a unique name.
	Regression float64 `json:",omitempty"`
}

func (b Bound) text(u Unit) string {
	var all []string
	if b.AtLeast > 0 {
		all = append(all, "≥ "+u.Format(b.AtLeast))
	}
	if b.Below > 0 {
		all = append(all, "< "+u.Format(b.Below))
	}
	if b.Regression > 0 && b.Below == 0 {
		all = append(all, "no published run")
	}
	if b.Times > 0 {
		all = append(all, fmt.Sprintf("≤ %.2f ×", b.Times))
	}
	return strings.Join(all, ", ")
}

func (b Bound) missed(l Line) bool {
	ours := l.Of[0].Median()
	return b.Below > 0 && ours >= b.Below || b.AtLeast > 0 && ours < b.AtLeast ||
		b.Times > 0 && len(l.Of) > 1 && ours > b.Times*l.Of[1].Median()
}

// Add adds a line. A program without values is omitted.
func (r *Report) Add(what string, unit Unit, bound Bound, of ...Values) {
	l := Line{What: what, Unit: unit, Bound: bound,
		Of: slices.DeleteFunc(of, func(v Values) bool { return len(v.Values) == 0 })}
	l.Missed = len(l.Of) > 0 && bound.missed(l)
	r.Lines = append(r.Lines, l)
}

// AddControl adds a line that shows whether the programs work while undisturbed. A program that reaches the limit is
// not compared in any scenario of that workload, which is the text before the scenario's first comma.
func (r *Report) AddControl(what string, unit Unit, below float64, of ...Values) {
	r.Add(what, unit, Bound{}, of...)
	r.Lines[len(r.Lines)-1].ControlBelow = below
}

// Programs returns the programs of all lines, in the order of their appearance.
func Programs(lines []Line) (all []string) {
	for _, l := range lines {
		for _, v := range l.Of {
			if !slices.Contains(all, v.Program) {
				all = append(all, v.Program)
			}
		}
	}
	return all
}

// Cell returns the median of a program, and its minimum and maximum if there were several runs.
func (l Line) Cell(program string) string {
	for _, v := range l.Of {
		if v.Program != program {
			continue
		}
		text := l.Unit.Format(v.Median())
		if from, to := l.Unit.Format(v.least()), l.Unit.Format(v.greatest()); from != to {
			text += strings.ReplaceAll(" ("+from+" to "+to+")", " of a core", "")
		}
		return text
	}
	return ""
}

// Ratio returns the agent's median as a multiple of the first peer's.
func (l Line) Ratio() string {
	if len(l.Of) < 2 || l.Of[0].Program != Agent || l.Of[1].Median() == 0 {
		return ""
	}
	return fmt.Sprintf("%.2f", l.Of[0].Median()/l.Of[1].Median())
}

// Print prints the lines as a table.
func (r *Report) Print(out io.Writer) error {
	programs := Programs(r.Lines)
	t := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "%s\t%s\tratio\tbound\t\n", r.Part, strings.Join(programs, "\t"))
	for _, l := range r.Lines {
		fmt.Fprintf(t, "  %s", l.What)
		for _, program := range programs {
			fmt.Fprintf(t, "\t%s", l.Cell(program))
		}
		verdict := map[bool]string{true: "MISSED"}[l.Missed]
		fmt.Fprintf(t, "\t%s\t%s\t%s\n", l.Ratio(), l.Bound.text(l.Unit), verdict)
	}
	fmt.Fprintln(t)
	return t.Flush()
}

// missed reports whether a bound was missed.
func (r *Report) missed() bool {
	return slices.ContainsFunc(r.Lines, func(l Line) bool { return l.Missed })
}

// Write saves the report in dir.
func (r *Report) Write(dir string) error {
	text, err := json.MarshalIndent(r, "", " ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, r.Part+".json"), append(text, '\n'), 0o644)
}

// ReadReports reads all reports in dir, by part.
func ReadReports(dir string) (map[string]Report, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.json"))
	all := make(map[string]Report, len(files))
	for _, file := range files {
		text, failure := os.ReadFile(file)
		var r Report
		if failure == nil {
			failure = json.Unmarshal(text, &r)
		}
		if failure != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w: measure it again", file, failure))
		}
		all[r.Part] = r
	}
	return all, err
}
