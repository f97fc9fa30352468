package keepalived

import "slices"

// set replaces searches in lists whose length depends on the input. The zero value is empty.
type set[T comparable] map[T]bool

func setOf[T comparable](list []T) set[T] {
	s := make(set[T], len(list))
	for _, v := range list {
		s[v] = true
	}
	return s
}

// add reports whether the value is new.
func (s *set[T]) add(v T) bool {
	if (*s)[v] {
		return false
	}
	if *s == nil {
		*s = set[T]{}
	}
	(*s)[v] = true
	return true
}

// distinct removes repeated values in place, and keeps the order.
func distinct[T comparable](list []T) []T {
	seen := make(set[T], len(list))
	return slices.DeleteFunc(list, func(v T) bool { return !seen.add(v) })
}
