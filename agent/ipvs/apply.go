package ipvs

import (
	"errors"
	"slices"
	"syscall"
)

// sender executes operations in order and returns the result of each, nil on success. It may stop after a permission error.
// If err is not nil, it is unknown which operations were executed.
type sender func([]Op) (results []error, err error)

// applyAll executes operations. A failure does not stop the others, with two exceptions:
//
//   - If a service could not be added, its destinations are skipped.
//   - If the process lacks permission, or the kernel does not respond, it returns an error for each service that has
//     operations left.
//
// Adding an existing object edits it, and deleting a missing one succeeds.
func applyAll(ops []Op, send sender) (writes int, err error) {
	var errs []error
	missing := map[ServiceKey]bool{}
	for len(ops) > 0 {
		// Send deletions in a separate batch, because additions and edits must complete first.
		n := slices.IndexFunc(ops[1:], func(op Op) bool { return op.deletes() != ops[0].deletes() }) + 1
		if n == 0 {
			n = len(ops)
		}
		part := ops[:n]
		if len(missing) > 0 {
			part = slices.DeleteFunc(slices.Clone(part), func(op Op) bool { return missing[op.Service] })
		}
		ops = ops[n:]
		for len(part) > 0 {
			results, err := send(part)
			writes += len(results)
			if err != nil {
				return writes, errors.Join(append(errs, notSent(slices.Concat(part, ops), missing, err)...)...)
			}
			var again []Op
			for i, err := range results {
				op := part[i]
				switch {
				case err == nil, op.alreadyGone(err), missing[op.Service]:
				case op.alreadyExists(err):
					again = append(again, op.asEdit())
				case errors.Is(err, syscall.EPERM):
					return writes, errors.Join(append(errs, notSent(slices.Concat(part[i:], ops), missing, err)...)...)
				default:
					errs = append(errs, newError(op, err))
					missing[op.Service] = missing[op.Service] || op.Action == AddService
				}
			}
			part = again
		}
	}
	return writes, errors.Join(errs...)
}

// notSent returns an error for each service that has operations left, unless it has an error already.
func notSent(left []Op, reported map[ServiceKey]bool, err error) (errs []error) {
	for _, op := range left {
		if !reported[op.Service] {
			reported[op.Service] = true
			errs = append(errs, newError(op, err))
		}
	}
	return errs
}

func (o Op) deletes() bool { return o.Action == DeleteService || o.Action == DeleteDestination }

// alreadyExists reports whether err means that the object to add exists.
func (o Op) alreadyExists(err error) bool {
	return (o.Action == AddService || o.Action == AddDestination) && errors.Is(err, syscall.EEXIST)
}

// alreadyGone reports whether err means that the object to delete does not exist.
func (o Op) alreadyGone(err error) bool {
	noService, noDestination := errors.Is(err, syscall.ESRCH), errors.Is(err, syscall.ENOENT)
	gone := o.Action == DeleteDestination || o.Action == LiftDestination
	return o.deletes() && noService || gone && noDestination
}

// asEdit returns the edit that has the same result as adding the object.
func (o Op) asEdit() Op {
	if o.Action == AddService {
		o.Action = EditService
	} else {
		o.Action = EditDestination
	}
	return o
}
