package ipvs

// Connect is the former name of SetConnections.
//
// Deprecated: Use [Fake.SetConnections].
func (f *Fake) Connect(d DestinationKey, c Connections) { f.SetConnections(d, c) }

// Carry is the former name of SetTraffic.
//
// Deprecated: Use [Fake.SetTraffic].
func (f *Fake) Carry(d DestinationKey, t Traffic) { f.SetTraffic(d, t) }

// Break is the former name of FailWith.
//
// Deprecated: Use [Fake.FailWith].
func (f *Fake) Break(err error) { f.FailWith(err) }

// Break is the former name of FailWith.
//
// Deprecated: Use [FakeSettings.FailWith].
func (f *FakeSettings) Break(err error) { f.FailWith(err) }
