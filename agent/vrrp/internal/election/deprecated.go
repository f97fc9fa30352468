package election

// Aside is the former name of FailedOver.
//
// Deprecated: Use [Machine.FailedOver].
func (m *Machine) Aside() bool { return m.FailedOver() }

// Remember is the former name of Snapshot.
//
// Deprecated: Use [Machine.Snapshot].
func (m *Machine) Remember() MachineState { return m.Snapshot() }
