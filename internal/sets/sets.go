// Package sets treats slices as sets that keep their order. It must not depend on another package of this module.
package sets

import "slices"

// maxSearched is the length up to which searching a slice is cheaper than building a map of it.
const maxSearched = 16

// Difference returns a copy of list without the elements that are in omitted. It keeps the order and any duplicates, and takes
// linear time. The result is nil only if list is.
func Difference[S ~[]E, E comparable](list S, omitted []E) S {
	if len(list) > 0 && slices.Equal(list, omitted) {
		return S{} // usual in a reconciler, whose lists may be long
	}
	if min(len(list), len(omitted)) <= maxSearched {
		return slices.DeleteFunc(slices.Clone(list), func(e E) bool { return slices.Contains(omitted, e) })
	}

	isOmitted := make(map[E]bool, len(omitted))
	for _, e := range omitted {
		isOmitted[e] = true
	}
	return slices.DeleteFunc(slices.Clone(list), func(e E) bool { return isOmitted[e] })
}
