package tfcore

import "maps"

// Fork returns a workspace with a copy of the state, like a second checkout that reads the same backend.
func (w *Workspace) Fork(c Config) *Workspace {
	fork := NewWorkspace(c)
	fork.state, fork.schemas, fork.lastDeposedKey = maps.Clone(w.state), w.schemas, w.lastDeposedKey
	return fork
}
