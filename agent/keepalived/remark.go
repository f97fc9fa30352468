package keepalived

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Remark says what became of a line that is not carried over as it stands.
type Remark struct {
	File string `json:"file"`
	// Line is 0 for what has none.
	Line int `json:"line"`
	// Text is the statement, without secrets.
	Text   string `json:"text"`
	Detail string `json:"detail"`
	// Look is set where somebody has to decide or do something. Otherwise all works as before.
	Look bool `json:"look"`
	// idle is set where the statement needs nothing here, so that a comment can name it with others.
	idle bool
	// differs is set if agents are known to behave differently from keepalived.
	differs bool
}

// String returns the remark as one line: file:line: statement: detail.
func (r Remark) String() string {
	place := r.File
	if r.Line > 0 {
		place += ":" + itoa(r.Line)
	}
	text := place + ": " + r.Text
	if r.Detail == "" {
		return text
	}
	return text + ": " + r.Detail
}

// remarks are those about one object.
type remarks []Remark

// look adds a remark that somebody has to read.
func (r *remarks) look(s *statement, format string, args ...any) {
	r.add(s, s.shown(false), true, format, args...)
}

// differ adds a TODO about a known difference in behavior. A comparison reports it, too.
func (r *remarks) differ(s *statement, format string, args ...any) {
	r.look(s, format, args...)
	(*r)[len(*r)-1].differs = true
}

// note adds a remark about something that works as before.
func (r *remarks) note(s *statement, format string, args ...any) {
	r.add(s, s.shown(false), false, format, args...)
}

// idle adds a remark about something that needs nothing here.
func (r *remarks) idle(s *statement, format string, args ...any) {
	r.add(s, s.shown(false), false, format, args...)
	(*r)[len(*r)-1].idle = true
}

// leave adds a remark about something that is left out with all that is in it.
func (r *remarks) leave(s *statement, format string, args ...any) {
	r.add(s, s.shown(true), true, format, args...)
}

func (r *remarks) add(s *statement, text string, look bool, format string, args ...any) {
	remark := Remark{File: s.at.file, Line: s.at.line, Text: text, Detail: fmt.Sprintf(format, args...), Look: look}
	*r = append(*r, remark)
}

// noMails is said of what would send a mail. It matters only where keepalived has somebody to send it to.
const noMails = "no mail is sent: alert on the metrics and events of the agents"

// alert reads a smtp_alert.
func (r *remarks) alert(s *statement) {
	if isTrue(s) {
		r.look(s, noMails)
		return
	}
	r.idle(s, "no mail is sent")
}

// withoutMails says that nobody has got mails before either.
func (r remarks) withoutMails() {
	for i := range r {
		if r[i].Detail == noMails {
			r[i].Detail, r[i].Look, r[i].idle = "keepalived has no mail recipient", false, true
		}
	}
}

// sorted returns the remarks by file and line, each once.
func (r remarks) sorted() remarks {
	all := slices.Clone(r)
	slices.SortStableFunc(all, func(a, b Remark) int {
		return cmp.Or(strings.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return distinct(all)
}

// looks reports whether somebody has to read one of the remarks.
func (r remarks) looks() bool { return slices.ContainsFunc(r, func(x Remark) bool { return x.Look }) }
