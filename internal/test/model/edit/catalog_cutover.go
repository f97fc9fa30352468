package edit

import "slices"

// A cutover moves the web service to another port, and gives its port to a new service, the taker.
const (
	cutover        = "cutover"
	cutoverWithNAT = cutover + ",nat"
)

// cutoverEdits declares the cutover. Nothing orders its two services, so a plan that sees both rejects it.
func cutoverEdits(all scope) {
	addTaker := func(c Config) { c.addService("taker", "address=local.vip; port="+c.get("local.port")) }
	s := all.in(service, family(cutover), onVRRP, when(isPlainDR), does(addTaker))

	// With direct routing, the service leaves its port only together with its servers.
	s.add(Slip, cutover, does(toggle("local.port", "80", "8080")))
	s.add(Slip, cutoverWithNAT, natReady, given(`forwarding_method="nat"`), with(`port=8000`))
}

// CutsOver reports whether the step gives the port of the web service to another service.
func (s Step) CutsOver() bool {
	return slices.Contains(s.Edits, cutover) || slices.Contains(s.Edits, cutoverWithNAT)
}

// cutoverFits reports whether only the apply of a cutover can leave its port unserved.
func (s Step) cutoverFits() bool {
	undisturbed := len(s.Edits) == 1 && len(s.Faults) == 0 && (s.Event == "" || s.Event == Saved)
	return implies(s.CutsOver(), undisturbed)
}

// WithoutTaker returns the configuration between the two halves of a cutover.
func (c Config) WithoutTaker() Config {
	c = c.clone()
	c.assign("", `/virtual_server.taker=; /real_server_group.taker=`)
	return c
}
