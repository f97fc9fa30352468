package overview

// Cause is the evidence of an incident, and where it was found. Without an Object and Hosts, the evidence stands alone.
type Cause struct {
	Object, Hosts, Evidence string
}

func because(evidence string) Cause { return Cause{Evidence: evidence} }

// String returns the compact form, for a terminal.
func (c Cause) String() string {
	if c.place() == "" {
		return c.Evidence
	}
	return c.place() + ": " + c.Evidence
}

// Sentence returns the form for the page, without a period.
func (c Cause) Sentence() string {
	switch {
	case c.Object != "":
		return "For " + c.place() + ", " + c.Evidence
	case c.Hosts != "":
		return "On " + c.Hosts + ", " + c.Evidence
	}
	return c.Evidence
}

func (c Cause) place() string {
	if c.Object != "" && c.Hosts != "" {
		return c.Object + " on " + c.Hosts
	}
	return c.Object + c.Hosts
}
