package lab

// OnSwitch is Host.Do for the switch, where a filter is invisible to the hosts. The port of the host NAME is e-NAME.
func (n *Network) OnSwitch(fn func() error) error { return n.sw.do(fn) }
