package spec

import (
	"slices"
	"strings"
)

// Warning is a problem that does not fail a request. Programs identify it by Code and Object; the text is for people.
type Warning struct {
	Code    WarningCode `json:"code" doc:"stable identifier of the problem; later versions add codes"`
	Object  Subject     `json:"object,omitzero" doc:"what the warning is about; omitted for the director as a whole"`
	Pointer string      `json:"pointer,omitempty" doc:"JSON pointer (RFC 6901) of the field that causes it"`
	Message string      `json:"message" doc:"what is wrong, and the consequence"`
	Fix     string      `json:"fix,omitempty" doc:"what to do, followed by one line for each shell command; omitted if there is no advice beyond the message"`

	Director string `json:"director,omitempty" doc:"in a problem of the cluster: the director that has it"`
	Reason   string `json:"reason,omitempty" doc:"stable code of the cause, such as tracker_fails; later versions add codes"`
	Evidence string `json:"evidence,omitempty" doc:"what was observed, without the verdict and the director; defaults to the message"`
	Step     Step   `json:"step,omitzero" doc:"the first thing to do"`
}

// ReasonNotRecent is the Reason of a warning whose evidence has stopped arriving.
const ReasonNotRecent = "not_recent"

// Subject is what a warning is about: an API object or, without a kind, a part of the host.
type Subject struct {
	Kind Kind   `json:"kind,omitempty" doc:"omitted for a part of the host, such as a file, a sysctl or a listener"`
	Name string `json:"name" doc:"name of the object or part; for a real server, VIRTUAL_SERVER/ADDRESS:PORT"`
}

// Named returns the object of this kind with that key as a Subject.
func (k Kind) Named(key string) Subject { return Subject{Kind: k, Name: key} }

// String names the subject in a sentence: "VRRP instance web".
func (s Subject) String() string {
	if k := s.Kind.info(); k != nil {
		return k.Noun + " " + s.Name
	}
	return strings.TrimPrefix(s.Kind.String()+" "+s.Name, " ")
}

// FixByRunning returns a Warning.Fix with shell commands, which people can paste.
func FixByRunning(instruction string, commands ...string) string {
	return instruction + ":\n" + strings.Join(commands, "\n")
}

// Parts returns the message with the fix's instruction, and the fix's commands.
func (w Warning) Parts() (text string, commands []string) {
	if w.Fix == "" {
		return w.Message, nil
	}
	lines := strings.Split(w.Fix, "\n")
	return w.Message + w.Code.fixSeparator() + lines[0], lines[1:]
}

// String returns the message and the fix on one line, for logs and the API's warnings fields.
func (w Warning) String() string {
	text, commands := w.Parts()
	if len(commands) == 0 {
		return text
	}
	return strings.TrimSuffix(text, ":") + " " + strings.Join(commands, "; ")
}

// Paragraph returns the warning as a sentence, followed by its commands. They are indented, so Terraform does not wrap them.
func (w Warning) Paragraph() string {
	text, commands := w.Parts()
	if len(commands) == 0 {
		return text + "."
	}
	return text + "\n\n    " + strings.Join(commands, "\n    ")
}

// Qualified returns the warning with its subject in front of the message, for lists that mix subjects.
func (w Warning) Qualified() Warning {
	w.Message = w.Object.String() + ": " + w.Message
	return w
}

// Warnings is a list of warnings.
type Warnings []Warning

// Strings renders each warning.
func (ws Warnings) Strings() []string { return Strings(ws) }

// FieldErrors renders each warning together with its pointer.
func (ws Warnings) FieldErrors() (fields FieldErrors) {
	for _, w := range ws {
		fields = append(fields, FieldError{Pointer: w.Pointer, Detail: w.String()})
	}
	return fields
}

// About returns a copy in which every warning has that subject.
func (ws Warnings) About(object Subject) Warnings {
	ws = slices.Clone(ws)
	for i := range ws {
		ws[i].Object = object
	}
	return ws
}

// OfKind returns the warnings about objects of one kind. The empty kind selects the director and its host.
func (ws Warnings) OfKind(kind Kind) Warnings {
	return slices.DeleteFunc(slices.Clone(ws), func(w Warning) bool { return w.Object.Kind != kind })
}

// Contains reports whether the list has a warning about the same problem.
func (ws Warnings) Contains(w Warning) bool {
	return slices.ContainsFunc(ws, func(other Warning) bool {
		return w.Code == other.Code && w.Object == other.Object && w.Pointer == other.Pointer
	})
}

// RefersToDoctor reports whether the command of the fix is doctor.
func (w Warning) RefersToDoctor() bool {
	_, commands := w.Parts()
	return slices.Contains(commands, DoctorCommand)
}

// WithSubject is Qualified, unless the message already begins with the subject.
func (w Warning) WithSubject() Warning {
	if strings.HasPrefix(w.Message, w.Object.String()) {
		return w
	}
	return w.Qualified()
}
