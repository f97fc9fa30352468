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
	a := application{missing: map[ServiceKey]bool{}}

	for len(ops) > 0 {
		var batch []Op
		batch, ops = cutBatch(ops)

		unfinished, err := a.sendBatch(batch, send)
		if err != nil {
			a.abandon(slices.Concat(unfinished, ops), err)
			break
		}
	}

	return a.writes, errors.Join(a.errs...)
}

// cutBatch splits off the leading deletions, or the leading other operations. They are sent separately, because additions
// and edits must be complete before anything is deleted.
func cutBatch(ops []Op) (batch, rest []Op) {
	n := 1
	for n < len(ops) && ops[n].deletes() == ops[0].deletes() {
		n++
	}
	return ops[:n], ops[n:]
}

// application is the progress of one call of applyAll.
type application struct {
	writes int
	errs   []error
	// missing has the services that could not be added or were abandoned. Each has an error, and gets no further ones.
	missing map[ServiceKey]bool
}

// sendBatch sends operations, and records their failures. It returns an error only if nothing more can be sent, along
// with the operations that may not have been executed.
func (a *application) sendBatch(batch []Op, send sender) (unfinished []Op, _ error) {
	if len(a.missing) > 0 {
		batch = slices.DeleteFunc(slices.Clone(batch), func(op Op) bool { return a.missing[op.Service] })
	}

	for len(batch) > 0 {
		results, err := send(batch)
		a.writes += len(results)
		if err != nil {
			return batch, err
		}

		var edits []Op
		for i, err := range results {
			op := batch[i]
			switch {
			case err == nil, op.alreadyGone(err):
			case a.missing[op.Service]:
			// The failure follows from that of its service, earlier in this batch.
			case op.alreadyExists(err):
				edits = append(edits, op.asEdit())
			case errors.Is(err, syscall.EPERM):
				return batch[i:], err
			default:
				a.errs = append(a.errs, newError(op, err))
				if op.Action == AddService {
					a.missing[op.Service] = true
				}
			}
		}
		batch = edits
	}

	return nil, nil
}

// abandon records an error for each service that has operations left, unless it is already missing.
func (a *application) abandon(left []Op, err error) {
	for _, op := range left {
		if !a.missing[op.Service] {
			a.missing[op.Service] = true
			a.errs = append(a.errs, newError(op, err))
		}
	}
}

func (o Op) adds() bool { return o.Action == AddService || o.Action == AddDestination }

func (o Op) deletes() bool { return o.Action == DeleteService || o.Action == DeleteDestination }

// alreadyExists reports whether err means that the object to add exists.
func (o Op) alreadyExists(err error) bool { return o.adds() && errors.Is(err, syscall.EEXIST) }

// alreadyGone reports whether err means that the object to delete does not exist.
func (o Op) alreadyGone(err error) bool {
	noService := errors.Is(err, syscall.ESRCH)
	noDestination := errors.Is(err, syscall.ENOENT)

	switch o.Action {
	case DeleteService:
		return noService
	case DeleteDestination:
		return noService || noDestination
	case LiftDestination:
		// The destination is about to be added again, so a missing service is a failure.
		return noDestination
	}
	return false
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
