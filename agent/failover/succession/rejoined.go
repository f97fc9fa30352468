package succession

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// judgeRejoined is for an instance that has had no chance to hear an active router, as after a reboot of the switch. Every
// partner has to confirm the vacancy. One that may return a little later is awaited until the timer expires.
func (p *partner) judgeRejoined(own spec.Election, c *contest, name string) verdict {
	self := own.Instances[name]
	other, competes := own.Counterpart(name, p.election)

	switch {
	case p.round < c.round:
		return readAgain
	case p.err != nil:
		return readAgain
	case !competes:
		return leaveToTimer
	case other.State == spec.InstanceActive:
		return doubtSilence
	}

	// The partner has not noticed the outage, and the open connections are still here.
	stillFollows := self.Reclaims() && other.ActiveRouter == self.Source
	knowsAnother := other.LastActive.IsValid() && other.LastActive != self.Source

	switch {
	case other.Claim.Exists():
		return judgeBackup(c.claims[name], other, p.ranksHigher(own, c))
	case knowsAnother, isNewcomer(self) && isNewcomer(other):
		return readAgain
	case other.GaveWay, other.Standby, stillFollows:
		return succeed
	}
	return readAgain
}

// isNewcomer reports whether an instance has started too recently to know of an active router that is no partner.
func isNewcomer(s spec.ElectionState) bool {
	return s.Started == nil || *s.Started < s.Interval*3/2
}
