package spec

import "time"

// SkewTime is how much longer a router waits the lower its priority is, so that the one with the highest priority takes
// over first. It is a part of the active router's interval (RFC 9568 §6.1), and in version 2 of a second (RFC 3768
// §6.1). It is not rounded to centiseconds.
func SkewTime(version, priority int, activeInterval time.Duration) time.Duration {
	if version == VRRPv2 {
		activeInterval = time.Second
	}
	return time.Duration(256-priority) * activeInterval / 256
}

// ActiveDownInterval is how long a backup of that priority waits without adverts before it takes over: three intervals of
// the active router and its own Skew_Time (RFC 9568 §6.1).
func ActiveDownInterval(version, priority int, activeInterval time.Duration) time.Duration {
	return 3*activeInterval + SkewTime(version, priority, activeInterval)
}
