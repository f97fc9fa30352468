package spec

// Progress has the replication positions of a database, by the origin of the writes. It omits those that cannot be read.
type Progress struct {
	Written map[string]uint64 `json:"written,omitempty" doc:"the end of what its own clients have written"`
	Applied map[string]uint64 `json:"applied,omitempty" doc:"the end of what it has applied from other servers"`
}

// Trails reports whether a database lacks writes of a source. known is false if the two have no position in common.
func (p Progress) Trails(source Progress) (trails, known bool) {
	for origin, written := range source.Written {
		if applied, has := p.Applied[origin]; has {
			trails, known = trails || applied < written, true
		}
	}
	return trails, known
}
