package election

// Action is something to be done, in the order in which Step returns it.
type Action interface{ action() }

// SendAdvert sends an advert with the effective priority, or with 0 to give up the role.
type SendAdvert struct{ Priority uint8 }

// Acquire puts the virtual addresses on the interface and announces them.
type Acquire struct{}

// Announce announces the addresses again, because another router may have announced them.
type Announce struct{}

// Release takes the virtual addresses off the interface.
type Release struct{}

// ReleaseAfterTakeover takes the virtual addresses off the interface as soon as the new active router has announced
// them. Until then neighbours send packets here.
type ReleaseAfterTakeover struct{}

func (SendAdvert) action() {}

func (Acquire) action() {}

func (Announce) action() {}

func (Release) action() {}

func (ReleaseAfterTakeover) action() {}
