package spec

// Serving describes the service that a cluster's clients get, as seen by one director.
type Serving struct {
	Services         map[string]ServiceVerdict `json:"services" doc:"every virtual server that any director has, by name"`
	VRRPInstances    map[string]ServiceVerdict `json:"vrrp_instances,omitempty" doc:"the VIPs of every VRRP instance, by name"`
	AnycastAddresses map[string]ServiceVerdict `json:"anycast_addresses,omitempty" doc:"every anycast address, by name"`
	Problems         Warnings                  `json:"problems,omitempty" doc:"problems, most severe first, with at most 10 objects per code"`
	Advice           Warnings                  `json:"advice,omitempty" doc:"possible problems that the configuration does not let a director judge; they change no exit status"`
	Notes            []string                  `json:"notes,omitempty" doc:"what this director cannot check in a valid setup"`

	FailingChecks Warnings `json:"failing_checks,omitempty" doc:"the first failing checks of each director, with a step that shows more"`

	Explanations map[string][]Explanation `json:"explanations,omitempty" doc:"by VRRP instance: why its VIPs are not on the preferred director or stay on a failing one, and its standing failovers; they change no exit status"`
}

// Verdicts returns the verdicts on the objects of a kind.
func (s *Serving) Verdicts(kind Kind) map[string]ServiceVerdict {
	return map[Kind]map[string]ServiceVerdict{
		KindVirtualServer: s.Services, KindVRRPInstance: s.VRRPInstances, KindAnycastAddress: s.AnycastAddresses,
	}[kind]
}

// JudgedKinds returns the kinds of object that get a verdict.
func JudgedKinds() []Kind { return []Kind{KindVirtualServer, KindVRRPInstance, KindAnycastAddress} }

// ServiceVerdict reports whether a virtual server or a VIP is served and redundant.
type ServiceVerdict struct {
	Served    Answer  `json:"served"`
	Redundant *Answer `json:"redundant,omitzero" doc:"omitted if only one director should have the service"`
	Path      Answer  `json:"path,omitzero" doc:"whether a witness can connect as a client would; omitted if no director reports on that"`
	Ports     []int   `json:"ports,omitempty" doc:"the TCP ports to which the witness connects, if it reaches all of them"`
	// Problems has the codes of all of the service's problems. A VIP omits those that its virtual servers have.
	Problems []WarningCode `json:"problems,omitempty"`
}

// ServingProblem is a kind of problem that a service can have.
type ServingProblem struct {
	Code  WarningCode
	Label string
}

// ServingProblems returns the kinds, worst first.
func ServingProblems() []ServingProblem {
	return []ServingProblem{
		{WarningNotServed, "not served"},
		{WarningServingUnknown, "not known to be served"},
		{WarningSplitBrain, "split brain"},
		{WarningMultiplePrimaries, "multiple primaries"},
		{WarningNotRedundant, "not redundant"},
		{WarningReplicationStopped, "replication stopped"},
		{WarningDirectorsDiffer, "directors differ"},
		{WarningPartialDrain, "partially drained"},
	}
}
