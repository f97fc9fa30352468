package spec

import (
	"errors"
	"fmt"
)

// ObjectError is a failure that concerns one object. A failure of a real server concerns its virtual server.
type ObjectError struct {
	Kind Kind
	Name string
	Err  error
}

// Error names the object and what went wrong.
func (e *ObjectError) Error() string { return fmt.Sprintf("%s %q: %v", e.Kind, e.Name, e.Err) }

// Unwrap returns what went wrong.
func (e *ObjectError) Unwrap() error { return e.Err }

// Concerning returns the part of a joined error that matters to one object: its own failures, and those that concern no
// object in particular. The failure of one object must not fail a request for another.
func Concerning(err error, kind Kind, name string) error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var left []error
		for _, e := range joined.Unwrap() {
			left = append(left, Concerning(e, kind, name))
		}
		return errors.Join(left...)
	}

	failure, aboutObject := errors.AsType[*ObjectError](err)
	if !aboutObject {
		return err
	}
	if failure.Kind != kind || failure.Name != name {
		return nil
	}
	return err
}
