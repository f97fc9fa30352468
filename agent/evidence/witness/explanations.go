package witness

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// Checks has the methods of check.Checker that may explain a failed probe.
type Checks interface {
	Script(name string) (passing, known bool)
	Restarting(script string) bool
	Facts(spec.ServerKey) (_ spec.CheckFacts, checked bool)
}

// Explanations decides what the director's own checks mean for a failed probe. It implements that part of Director.
type Explanations struct {
	Running func() spec.Desired
	Checks  Checks
	Service func(name string) (_ spec.VirtualServerStatus, exists bool)
}

// Excuses implements Director.
func (e Explanations) Excuses(object spec.Subject) bool {
	if object.Kind == spec.KindVRRPInstance {
		return e.failsLocally(object.Name)
	}
	return e.lacksServers(object.Name)
}

func (e Explanations) failsLocally(instance string) bool {
	d := e.Running()
	for name, track := range d.VRRPInstances[instance].TrackScripts {
		passing, known := e.Checks.Script(name)
		failsTracker := known && passing == track.Inverse

		fails := failsTracker || e.Checks.Restarting(name)
		if fails && track.Proves(d.CheckScripts[name]) {
			return true
		}
	}
	return false
}

// lacksServers includes a server whose check has begun to fail. It loses connections until it leaves the table. If no server passes,
// the check itself may be wrong, which explains nothing.
func (e Explanations) lacksServers(service string) bool {
	status, _ := e.Service(service)
	if status.LiveWeight == 0 || status.SorryServer || status.FailingOpen {
		return true
	}

	var failing, passing bool
	for address := range e.Running().RealServers[service] {
		facts, checked := e.Checks.Facts(spec.ServerKey{VirtualServer: service, Address: address})
		if server := status.RealServers[address.String()]; server.Healthy && checked && facts.Phase == spec.CheckRunning {
			failing = failing || !facts.Passed
			passing = passing || facts.Passed
		}
	}
	return failing && passing
}

// Guesses implements Director.
func (e Explanations) Guesses(object spec.Subject) bool {
	if object.Kind != spec.KindVirtualServer || !e.Running().VirtualServers[object.Name].FailOpen.IsNarrow() {
		return false
	}

	status, _ := e.Service(object.Name)
	return status.FailingOpen
}
