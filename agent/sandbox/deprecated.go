package sandbox

import "io"

// KeeperArgument is the former name of SupervisorArgument.
//
// Deprecated: Use [SupervisorArgument].
const KeeperArgument = SupervisorArgument

// IsKeeper is the former name of IsSupervisor.
//
// Deprecated: Use [IsSupervisor].
func IsKeeper(arguments []string) bool { return IsSupervisor(arguments) }

// Keep is the former name of Supervise.
//
// Deprecated: Use [Supervise].
func Keep(requests io.Reader, responses io.Writer) error { return Supervise(requests, responses) }
