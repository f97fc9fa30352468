package spec

import "fmt"

// FailureAction is what the agent does with a real server that fails its check.
type FailureAction string

// The failure actions.
const (
	// Quiesce gives the server weight 0: established connections may finish, no new ones come.
	Quiesce FailureAction = "quiesce"
	// Remove takes it out of the table.
	Remove FailureAction = "remove"
)

// FailureActions lists every FailureAction.
func FailureActions() []string { return []string{string(Remove), string(Quiesce)} }

// InitialState is what a real server counts as until it is checked.
type InitialState string

// The initial states: out of the table until it passes, or in until it fails.
const (
	InitialDown InitialState = "down"
	InitialUp   InitialState = "up"
)

// InitialStates lists every InitialState.
func InitialStates() []string { return []string{string(InitialDown), string(InitialUp)} }

// schedulesAtWeight0 explains why the scheduler would keep sending new connections to a server of weight 0, where they are
// dropped. It returns "" if the scheduler does not.
func (v *VirtualServer) schedulesAtWeight0() string {
	switch {
	case v.Fallback():
	case v.Scheduler == "dh", v.Scheduler == "sh", v.Scheduler == "mh":
		// ip_vs_dh.c and ip_vs_sh.c give every server buckets, and ip_vs_mh.c does so by its last weight above
		// 0. Without a fallback flag, connections that hash to a server whose weight is 0 now are dropped.
		return fmt.Sprintf("scheduler %s keeps assigning clients to a server with weight 0, so their packets are dropped", v.Scheduler)
	}
	return ""
}

// KeepsPlaces reports whether a real server has its place in the scheduler's table whatever its health, so that equal
// clients reach equal servers through each director.
func (v *VirtualServer) KeepsPlaces() bool {
	return v.Scheduler == "mh" && (v.Fallback() || v.BorrowsFallback())
}

// BorrowsFallback reports whether a hash without its fallback flag quiesces a failed server, and has the flag meanwhile. Only a
// derived on_failure asks for that.
func (v *VirtualServer) BorrowsFallback() bool { return v.OnFailure == Quiesce && v.NeedsFallback() }

// NeedsFallback reports whether only its scheduler's fallback flag is missing for the service to quiesce a server.
func (v *VirtualServer) NeedsFallback() bool { return v.CanQuiesce() && v.schedulesAtWeight0() != "" }

// CanDrain reports whether weight 0 can keep new clients away from a server while its connections end by themselves. sh
// and mh need their fallback flag for that, which the agent sets meanwhile. dh has none.
func (v *VirtualServer) CanDrain() bool { return v.Scheduler != "dh" }

// cannotQuiesce explains why weight 0 does not keep clients away from a server that fails, or "" when it does.
func (v *VirtualServer) cannotQuiesce() string {
	if why := v.schedulesAtWeight0(); why != "" {
		return why
	}
	if v.Protocol == UDP {
		// A flow is a connection to IPVS until it pauses, and stays with its server whatever the weight.
		return "UDP flows stay on a server with weight 0 until they pause"
	}
	return ""
}

// CanQuiesce reports whether weight 0 keeps all clients but persistent ones away from a server that fails. sh and mh may have to
// borrow their fallback flag for that.
func (v *VirtualServer) CanQuiesce() bool { return v.CanDrain() && v.Protocol != UDP }

// FailureAction returns the action for a failed real server of the service, and the reason.
func (v *VirtualServer) FailureAction(server RealServer) (action FailureAction, reason string) {
	var why string
	if !v.BorrowsFallback() {
		why = v.cannotQuiesce()
	}

	if why == "" && v.Persistence != nil && v.Resolve(server).OnFailure == "" {
		// An explicit setting is accepted, because it works with net.ipv4.vs.expire_quiescent_template.
		return Remove, "persistence keeps sending returning clients to a server with weight 0"
	}

	switch requested := v.Resolve(server).OnFailure; {
	case requested == Remove && why == "":
		return Remove, "on_failure specifies it"
	case requested == Remove, why != "":
		return Remove, why
	}
	return Quiesce, "a server with weight 0 gets no new connections and can finish its open ones"
}

// KeepsClientsOn reports whether clients would still be sent to a server with weight 0, so that it has to leave the table
// when it fails.
func (v *VirtualServer) KeepsClientsOn(server RealServer) bool {
	// A UDP flow stays with its server until it pauses, whatever the weight.
	if v.Protocol == UDP && !v.OnePacket {
		return true
	}

	// So does a persistent client. An explicit quiesce relies on net.ipv4.vs.expire_quiescent_template to move it.
	return v.Persistence != nil && v.Resolve(server).OnFailure != Quiesce
}

// Fences reports whether a server must never get traffic unless it is known to be healthy, like a database writer that
// may have been demoted. The configuration requests this with on_failure = "remove" and drain_timeout = "0s".
func (v *VirtualServer) Fences(server RealServer) bool {
	server = v.Resolve(server)
	return server.OnFailure == Remove && *server.DrainTimeout == 0
}

// admitFailure reports a failure action that would not keep clients away from a server.
func (v *VirtualServer) admitFailure(action FailureAction) FieldErrors {
	var errs FieldErrors
	if action == "" {
		return nil
	}

	errs.oneOf("/on_failure", string(action), FailureActions())
	if why := v.cannotQuiesce(); action == Quiesce && why != "" {
		errs.add("/on_failure", "%q would not keep clients off a failed server: %s: use %q, or omit it", Quiesce, why, Remove)
	}
	return errs
}

// Resolve returns a real server with the settings that it inherits from its service. OnFailure may still be empty: use
// FailureAction.
func (v *VirtualServer) Resolve(server RealServer) RealServer {
	if server.HealthCheck == nil {
		server.HealthCheck = v.HealthCheck
	}
	if server.InitialState == "" {
		server.InitialState = v.InitialState
	}
	if server.OnFailure == "" {
		server.OnFailure = v.OnFailure
	}
	if server.SlowStart == nil {
		server.SlowStart = &v.SlowStart
	}
	if server.DrainTimeout == nil {
		server.DrainTimeout = &v.DrainTimeout
	}
	return server
}
