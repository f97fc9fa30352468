package handover

// Place is the former name of StatePath.
//
// Deprecated: Use [Predecessor.StatePath].
func (p *Predecessor) Place() string { return p.StatePath() }

// Say is the former name of Confirm.
//
// Deprecated: Use [Predecessor.Confirm].
func (p *Predecessor) Say(step Step, version string) error { return p.Confirm(step, version) }

// Give is the former name of Send.
//
// Deprecated: Use [Successor.Send].
func (s *Successor) Give(step Step, body any) error { return s.Send(step, body) }
