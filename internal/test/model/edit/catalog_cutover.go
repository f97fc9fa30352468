package edit

import "slices"

// cutover is the name and the family of the edit that moves the web service to another port, and gives its port to a new
// service, the taker.
const cutover = "cutover"

// cutoverEdits declares the cutover. Nothing orders its two services, so a plan that sees both rejects it.
func cutoverEdits(all scope) {
	addTaker := func(c Config) { c.addService("taker", "address=local.vip; port="+c.get("local.port")) }
	all.add(Slip, cutover, family(cutover), onVRRP, when(isPlainDR), does(addTaker), does(toggle("local.port", "80", "8080")))
}

// CutsOver reports whether the step gives the port of the web service to another service.
func (s Step) CutsOver() bool { return slices.Contains(s.Edits, cutover) }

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
