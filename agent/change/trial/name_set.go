package trial

import "sync"

// nameSet is a set of virtual servers that is safe for concurrent use. The zero value is empty.
type nameSet struct{ names sync.Map }

func (s *nameSet) has(name string) bool {
	_, ok := s.names.Load(name)
	return ok
}

func (s *nameSet) add(name string) { s.names.Store(name, true) }

func (s *nameSet) remove(name string) { s.names.Delete(name) }
