package trial

import "sync"

// nameSet is a set of virtual servers that is safe for concurrent use. The zero value is empty.
type nameSet struct{ names sync.Map }

func (s *nameSet) has(name string) bool {
	_, ok := s.names.Load(name)
	return ok
}

func (s *nameSet) set(name string, member bool) {
	if member {
		s.names.Store(name, true)
	} else {
		s.names.Delete(name)
	}
}
