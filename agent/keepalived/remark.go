package keepalived

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Remark describes what happened to a line that was not converted as written.
type Remark struct {
	File string `json:"file"`
	// Line is 0 if the remark is not about a specific line.
	Line int `json:"line"`
	// Text is the statement, without secrets.
	Text   string `json:"text"`
	Detail string `json:"detail"`
	// Look is set if the remark is a TODO, which needs a decision or action. Otherwise the behavior is unchanged.
	Look bool `json:"look"`
	// idle is set if the statement needs no equivalent. Such remarks are grouped in one comment.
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

// remarks is the list of remarks about one object.
type remarks []Remark

// todo adds a remark that needs review.
func (r *remarks) todo(s *statement, format string, args ...any) {
	r.add(s, s.shown(false), true, format, args...)
}

// differ adds a TODO about a known difference in behavior. A comparison reports it, too.
func (r *remarks) differ(s *statement, format string, args ...any) {
	r.todo(s, format, args...)
	(*r)[len(*r)-1].differs = true
}

// note adds an informational remark.
func (r *remarks) note(s *statement, format string, args ...any) {
	r.add(s, s.shown(false), false, format, args...)
}

// idle adds a remark about a statement that needs no equivalent.
func (r *remarks) idle(s *statement, format string, args ...any) {
	r.add(s, s.shown(false), false, format, args...)
	(*r)[len(*r)-1].idle = true
}

// omit adds a TODO for a statement that is omitted along with its block.
func (r *remarks) omit(s *statement, format string, args ...any) {
	r.add(s, s.shown(true), true, format, args...)
}

func (r *remarks) add(s *statement, text string, todo bool, format string, args ...any) {
	// A detail may repeat words of the statement. A short password would also match parts of unrelated words.
	const minMasked = 4
	passwords := slices.DeleteFunc(s.passwords(), func(password string) bool { return len(password) < minMasked })
	detail := maskedText(fmt.Sprintf(format, args...), passwords)

	remark := Remark{File: s.at.file, Line: s.at.line, Text: text, Detail: detail, Look: todo}
	*r = append(*r, remark)
}

// noEmail is the remark for an email alert. It matters only if keepalived has recipients.
const noEmail = "no mail is sent: alert on the metrics and events of the agents"

// alert reads a smtp_alert.
func (r *remarks) alert(s *statement) {
	if isTrue(s) {
		r.todo(s, noEmail)
		return
	}
	r.idle(s, "no mail is sent")
}

// withoutMails rewrites the email remarks for a configuration that never sent email.
func (r remarks) withoutMails() {
	for i := range r {
		if r[i].Detail == noEmail {
			r[i].Detail, r[i].Look, r[i].idle = "keepalived has no mail recipient", false, true
		}
	}
}

// sorted returns the remarks sorted by file and line, without duplicates.
func (r remarks) sorted() remarks {
	all := slices.Clone(r)
	slices.SortStableFunc(all, func(a, b Remark) int {
		return cmp.Or(strings.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return distinct(all)
}

// hasTODO reports whether any remark needs review.
func (r remarks) hasTODO() bool { return slices.ContainsFunc(r, func(x Remark) bool { return x.Look }) }
