package check

// killedDaemons names the processes that a script has started, and that the sandbox killed when the script exited.
type killedDaemons struct {
	names []string
	// again is set if the previous round had some too. A script that restarts a daemon does so in every round, whereas a
	// single leftover may have been about to exit.
	again bool
}

func (n *roundNotes) noteKilled(daemons []string) { n.killed.Store(&daemons) }

// next returns the value for the following round.
func (k killedDaemons) next(notes *roundNotes) killedDaemons {
	names := notes.killed.Load()
	if names == nil {
		return killedDaemons{}
	}
	return killedDaemons{names: *names, again: k.names != nil}
}
