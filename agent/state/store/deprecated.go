package store

// FullError is the former name of DiskFullError.
//
// Deprecated: Use [DiskFullError].
type FullError = DiskFullError

// ErrLent is the former name of ErrSuspended.
//
// Deprecated: Use [ErrSuspended].
var ErrLent = ErrSuspended

// BeginAnew is the former name of RestoreEmpty.
//
// Deprecated: Use [RestoreEmpty].
func BeginAnew(path string) (before string, err error) { return RestoreEmpty(path) }

// Unusable is the former name of NewDegraded.
//
// Deprecated: Use [NewDegraded].
func Unusable(reason error) *Store { return NewDegraded(reason) }

// Lend is the former name of Suspend.
//
// Deprecated: Use [Store.Suspend].
func (s *Store) Lend() error { return s.Suspend() }

// TakeBack is the former name of Continue.
//
// Deprecated: Use [Store.Continue].
func (s *Store) TakeBack() error { return s.Continue() }

// GiveAway is the former name of RemoveCopy.
//
// Deprecated: Use [Store.RemoveCopy].
func (s *Store) GiveAway() error { return s.RemoveCopy() }

// BeginEvents is the former name of ReserveEventRevisions.
//
// Deprecated: Use [Store.ReserveEventRevisions].
func (s *Store) BeginEvents() (revision uint64, err error) { return s.ReserveEventRevisions() }

// EndEvents is the former name of SaveEventRevision.
//
// Deprecated: Use [Store.SaveEventRevision].
func (s *Store) EndEvents(revision uint64) error { return s.SaveEventRevision(revision) }
