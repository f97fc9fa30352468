package probe

// KilledDaemons names the processes that a script has started, and that the sandbox killed when the script exited.
type KilledDaemons struct {
	Names []string
	// Again is set if the previous round had some too. A script that restarts a daemon does so in every round, whereas a
	// single leftover may have been about to exit.
	Again bool
}

func (n *Notes) noteKilled(daemons []string) { n.killed.Store(&daemons) }

// next returns the value for the following round.
func (k KilledDaemons) next(notes *Notes) KilledDaemons {
	names := notes.killed.Load()
	if names == nil {
		return KilledDaemons{}
	}
	return KilledDaemons{Names: *names, Again: k.Names != nil}
}
