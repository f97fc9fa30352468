package balance

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// errOverwritten reports a change that the kernel accepted but that is missing from the table.
var errOverwritten = errors.New("the kernel accepted the change, but its table differs: does another program write to it?")

// unexplained returns an error for each service that has outstanding writes although nothing failed.
func unexplained(left []ipvs.Op, failure error) error {
	explained := map[ipvs.ServiceKey]bool{}
	for err := range each(failure) {
		if of, ok := errors.AsType[*ipvs.Error](err); ok {
			explained[of.Op.Service] = true
		}
	}

	var errs []error
	for _, op := range left {
		if !explained[op.Service] {
			explained[op.Service] = true
			errs = append(errs, &ipvs.Error{Op: op, Err: errOverwritten})
		}
	}
	return errors.Join(errs...)
}

// attribute wraps each failed operation in an error that names its virtual server.
func attribute(failure error, names map[ipvs.ServiceKey]string) error {
	var errs []error
	for err := range each(failure) {
		if of, ok := errors.AsType[*ipvs.Error](err); ok && names[of.Op.Service] != "" {
			err = &spec.ObjectError{Kind: spec.KindVirtualServer, Name: names[of.Op.Service], Err: err}
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// failures returns why virtual servers could not be applied, by name.
func failures(failure error) map[string]string {
	failed := map[string]string{}
	for err := range each(failure) {
		of, ok := errors.AsType[*spec.ObjectError](err)
		if ok && of.Kind == spec.KindVirtualServer && failed[of.Name] == "" {
			failed[of.Name] = of.Err.Error()
		}
	}
	return failed
}

// onlyObjectErrors reports whether each error concerns one object, so that all other objects were applied.
func onlyObjectErrors(failure error) bool {
	for err := range each(failure) {
		if _, ok := errors.AsType[*spec.ObjectError](err); !ok {
			return false
		}
	}
	return true
}

// each iterates over all errors that were joined, at any depth. A nil error has none.
func each(failure error) iter.Seq[error] {
	return func(yield func(error) bool) {
		if failure == nil {
			return
		}

		joined, ok := failure.(interface{ Unwrap() []error })
		if !ok {
			yield(failure)
			return
		}

		for _, part := range joined.Unwrap() {
			for err := range each(part) {
				if !yield(err) {
					return
				}
			}
		}
	}
}

// summary describes a failure in one short line, however many services it concerns.
func summary(failure error) string {
	const most = 5
	all := slices.Collect(each(failure))

	var lines []string
	for _, err := range all[:min(len(all), most)] {
		lines = append(lines, err.Error())
	}
	if more := len(all) - most; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "; ")
}
