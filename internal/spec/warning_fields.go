package spec

import "slices"

// WarningFields carries warnings in a response, both structured and as the text that older clients read. Build it with
// Warnings.Fields and read it with WarningsOf, which also understands older agents.
type WarningFields struct {
	Warnings       []string `json:"warnings,omitempty" doc:"warning_details as text"`
	WarningDetails Warnings `json:"warning_details,omitempty" doc:"problems that need attention but do not stop the director"`
}

// Fields returns the warnings as a response carries them.
func (ws Warnings) Fields() WarningFields {
	return WarningFields{Warnings: ws.Strings(), WarningDetails: ws.WithSteps()}
}

// WarningsOf returns the warnings. owner is the object whose status contains them, or zero for the director.
func (f WarningFields) WarningsOf(owner Subject) (all Warnings) {
	if len(f.WarningDetails) > 0 {
		return slices.Clip(f.WarningDetails)
	}
	for _, text := range f.Warnings {
		all = append(all, Warning{Code: legacyCode(owner.Kind), Object: owner, Message: text})
	}
	return all
}

// SetWarnings sets both forms of the object's warnings.
func (o *Object[Spec, State]) SetWarnings(ws Warnings) {
	o.Warnings = ws.FieldErrors()
	o.WarningDetails = ws
}

// WarningsOf returns the object's warnings. owner identifies an object of a snapshot, and is zero for a dry run.
func (o Object[Spec, State]) WarningsOf(owner Subject) Warnings {
	if len(o.WarningDetails) > 0 {
		return slices.Clip(o.WarningDetails)
	}
	return o.Warnings.AsWarnings(legacyCode(owner.Kind)).About(owner)
}

// AsWarnings downgrades errors to warnings with that code.
func (e FieldErrors) AsWarnings(code WarningCode) (all Warnings) {
	for _, f := range e {
		all = append(all, Warning{Code: code, Pointer: f.Pointer, Message: f.Detail})
	}
	return all
}

// legacyCode returns the code of a text from an agent that predates codes. Those agents have one warning per kind.
func legacyCode(owner Kind) WarningCode {
	switch owner {
	case KindVRRPInstance:
		return WarningOtherRouters
	case KindVirtualServer:
		return WarningForwardingLoop
	}
	return WarningUnclassified
}

// AllWarnings returns the warnings of the director, followed by those of its objects in order.
func (s Status) AllWarnings() Warnings {
	all := s.WarningsOf(Subject{})
	for _, name := range sortedNames(s.VRRPInstances) {
		all = append(all, s.VRRPInstances[name].WarningsOf(KindVRRPInstance.Named(name))...)
	}
	for _, name := range sortedNames(s.VirtualServers) {
		all = append(all, s.VirtualServers[name].WarningsOf(KindVirtualServer.Named(name))...)
	}
	return all
}
