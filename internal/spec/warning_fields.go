package spec

import "slices"

// WarningFields carries warnings in a response, both structured and as text. Build it with Warnings.Fields, and read WarningDetails.
type WarningFields struct {
	Warnings       []string `json:"warnings,omitempty" doc:"warning_details as text"`
	WarningDetails Warnings `json:"warning_details,omitempty" doc:"problems that need attention but do not stop the director"`
}

// Fields returns the warnings as a response carries them.
func (ws Warnings) Fields() WarningFields {
	return WarningFields{Warnings: ws.Strings(), WarningDetails: ws.WithSteps()}
}

// SetWarnings sets both forms of the object's warnings.
func (o *Object[Spec, State]) SetWarnings(ws Warnings) {
	o.Warnings = ws.FieldErrors()
	o.WarningDetails = ws
}

// AllWarnings returns the warnings of the director, followed by those of its objects in order.
func (s Status) AllWarnings() Warnings {
	all := slices.Clip(s.WarningDetails)
	for _, name := range sortedNames(s.VRRPInstances) {
		all = append(all, s.VRRPInstances[name].WarningDetails...)
	}
	for _, name := range sortedNames(s.VirtualServers) {
		all = append(all, s.VirtualServers[name].WarningDetails...)
	}
	return all
}
