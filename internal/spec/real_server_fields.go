package spec

// FieldEffect is a set of things that a field of a real server can do.
type FieldEffect uint8

// The effects.
const (
	// ChangesReach means that it decides how the server is checked or forwarded to, so a staged change awaits its write.
	ChangesReach FieldEffect = 1 << iota
	// NeedsTrial means that any change can take the server out of service, so it is verified before it is stored. A trial also
	// judges the weight and the forwarding, but together with the virtual server.
	NeedsTrial
	// ChangesPath means that it affects packets, so a change is rolled back if clients then fail.
	ChangesPath
	// NeedsWriteScope means that a token that is limited to real servers must not set it.
	NeedsWriteScope

	harmless FieldEffect = 0
)

// realServerFields classifies every field of a RealServer. A test fails if one has no row.
var realServerFields = []struct {
	effects FieldEffect
	clear   func(*RealServer)
}{
	{harmless, func(v *RealServer) { v.Description = "" }},
	{harmless, func(v *RealServer) { v.SlowStart = nil }},
	{ChangesPath, func(v *RealServer) { v.Weight = 0 }},
	{ChangesPath, func(v *RealServer) { v.UpperThreshold = 0 }},
	{ChangesPath, func(v *RealServer) { v.LowerThreshold = 0 }},
	{ChangesPath | NeedsTrial, func(v *RealServer) { v.Backup = false }},
	{ChangesReach | ChangesPath | NeedsWriteScope, func(v *RealServer) { v.ForwardingMethod = "" }},
	{ChangesReach | ChangesPath | NeedsWriteScope, func(v *RealServer) { v.Tunnel = nil }},
	{ChangesReach | NeedsTrial | NeedsWriteScope, func(v *RealServer) { v.HealthCheck = nil }},
	{NeedsWriteScope, func(v *RealServer) { v.InitialState = "" }},
	{NeedsWriteScope, func(v *RealServer) { v.OnFailure = "" }},
	{NeedsWriteScope, func(v *RealServer) { v.DrainTimeout = nil }},
}

// Only returns the server without the fields that are known to lack an effect. A field without a row thus has every effect.
func (v RealServer) Only(effect FieldEffect) RealServer {
	for _, field := range realServerFields {
		if field.effects&effect == 0 {
			field.clear(&v)
		}
	}
	return v
}
