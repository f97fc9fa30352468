package election

// Action is an output of a Machine. The caller executes actions in the order in which Step returns them.
type Action interface{ action() }

// SendAdvert sends an advert with the effective priority, or with 0 to resign.
type SendAdvert struct{ Priority uint8 }

// Acquire adds the virtual addresses to the interface and announces them.
type Acquire struct{}

// Announce announces the addresses again, because another router may have announced them.
type Announce struct{}

// Release removes the virtual addresses from the interface.
type Release struct{}

// ReleaseAfterTakeover removes the virtual addresses from the interface as soon as the new active router has announced
// them. Until then neighbors send packets here.
type ReleaseAfterTakeover struct{}

func (SendAdvert) action() {}

func (Acquire) action() {}

func (Announce) action() {}

func (Release) action() {}

func (ReleaseAfterTakeover) action() {}
