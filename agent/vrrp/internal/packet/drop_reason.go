package packet

// DropReason is why a datagram was dropped. It is a metric label.
type DropReason string

// The reasons, in the order of the checks.
const (
	DropIPHeader    DropReason = "ip_header"    // not a complete IP datagram of protocol 112
	DropTTL         DropReason = "ttl"          // TTL too low: forwarded (RFC 9568 §5.1.1.3, §5.1.2.3)
	DropDestination DropReason = "destination"  // neither the multicast group nor our unicast address
	DropOwn         DropReason = "own"          // the source is our own address
	DropPeer        DropReason = "peer"         // the source is not a unicast peer
	DropVersion     DropReason = "version"      // not the configured version (§7.1)
	DropLength      DropReason = "length"       // shorter than its fields require (§7.1)
	DropType        DropReason = "type"         // not an advertisement (§5.2.2)
	DropChecksum    DropReason = "checksum"     // wrong with and without pseudo-header (§5.2.8)
	DropCount       DropReason = "count"        // no addresses, and we have some (§5.2.5, erratum 8299)
	DropInterval    DropReason = "interval"     // 0 (§5.2.7, erratum 8301); version 2: not ours (RFC 3768 §7.1)
	DropAddress     DropReason = "address"      // IPv6: the first address is not link-local (§5.2.9, erratum 8300)
	DropUnknownVRID DropReason = "unknown_vrid" // no instance with this id on the interface (§7.1)

	DropForeign        DropReason = "foreign"        // another virtual router with the same id (spec.SameVirtualRouter)
	DropAuthentication DropReason = "authentication" // version 2: wrong type or password (RFC 3768 §7.1)
	DropOwner          DropReason = "owner"          // version 2: we own the addresses (RFC 3768 §7.1)

	DropHMACMissing   DropReason = "hmac_missing"   // not signed
	DropHMACKey       DropReason = "hmac_key"       // unknown key ID or wrong signature
	DropHMACClock     DropReason = "hmac_clock"     // timestamp outside the window
	DropHMACReplay    DropReason = "hmac_replay"    // older than the sender's last advert
	DropHMACDuplicate DropReason = "hmac_duplicate" // the sender's last advert again

	DropBacklog DropReason = "backlog" // too many concurrent senders

	// Accepted means that the datagram was not dropped.
	Accepted DropReason = ""
)
