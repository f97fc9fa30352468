package web

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// problem is a row of the page's problem list.
type problem struct {
	Sign string `json:"sign"`
	// Where names the directors that have it, or the object.
	Where string `json:"where"`
	Text  string `json:"text"`
	// Commands has the shell commands of the fix, one on each line.
	Commands string `json:"commands,omitempty"`
}

// problems returns the cluster's problems with their known fixes, most severe first. A problem that several directors report
// appears once.
func problems(c spec.Cluster) []problem {
	l := &list{all: []problem{}, of: map[problem]int{}}
	if c.Serving != nil {
		l.serving = c.Serving.Problems
		l.addServing(c.Serving)
	}
	for _, d := range c.Directors {
		l.addDirector(d)
	}
	for _, d := range c.Reachable() {
		l.addLocal(d)
	}

	// signBad sorts before signWarn.
	slices.SortStableFunc(l.all, func(a, b problem) int { return cmp.Compare(a.Sign, b.Sign) })
	return l.all[:min(len(l.all), maxProblems)]
}

// addServing adds the problems of the cluster as a whole.
func (l *list) addServing(report *spec.Serving) {
	for _, w := range report.Problems {
		switch w.Code {
		case spec.WarningDirectorUnreachable:
			// addDirector reports this.
		case spec.WarningKeepalivedRuns:
			// addLocal reports this.
		case spec.WarningNotServed:
			l.addWarning(signBad, w.Object.Name, w)
		default:
			l.addWarning(signWarn, w.Object.Name, w)
		}
	}
}

// addDirector adds the problems that affect a whole director. They come first, because the list is limited.
func (l *list) addDirector(d spec.ClusterDirector) {
	if d.Status == nil {
		l.add(signBad, d.Name, "cannot be reached: "+d.Error)
		return
	}
	if d.Status.Degraded != "" {
		l.add(signBad, d.Name, "degraded: "+d.Status.Degraded)
	}
}

// addLocal adds the problems of a reachable director's objects, its drift and its warnings.
func (l *list) addLocal(d spec.ClusterDirector) {
	for _, p := range overview.LocalProblems(d.Status) {
		switch {
		case p.Quotation != "" && l.quotes(d.Name, p.Quotation):
		case p.Grave:
			l.addWarning(signBad, d.Name, p.Warning)
		default:
			l.addWarning(signWarn, d.Name, p.Warning)
		}
	}
}

// maxProblems limits the length of the problem list.
const maxProblems = 100

// list collects problems.
type list struct {
	all []problem
	// of has the place of each problem without its directors.
	of map[problem]int
	// serving has the problems of the cluster as a whole.
	serving spec.Warnings
}

// quotes reports whether a problem of the cluster already shows these words about a director.
func (l *list) quotes(director, words string) bool {
	return slices.ContainsFunc(l.serving, func(w spec.Warning) bool {
		_, about, found := strings.Cut(w.Message, "director "+director+": ")
		return found && strings.Contains(about, words)
	})
}

func (l *list) addWarning(sign, director string, w spec.Warning) {
	text, commands := w.Parts()
	l.add(sign, director, text, commands...)
}

func (l *list) add(sign, director, text string, commands ...string) {
	key := problem{Sign: sign, Text: text, Commands: strings.Join(commands, "\n")}
	if i, known := l.of[key]; known {
		l.all[i].Where += ", " + director
		return
	}
	l.of[key] = len(l.all)
	l.all = append(l.all, problem{sign, director, text, key.Commands})
}
