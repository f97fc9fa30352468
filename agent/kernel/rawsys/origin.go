package rawsys

// Origin is where a datagram came from. The fields that the socket's family lacks are 0.
type Origin struct {
	// Port is the sender's port, for an IP socket.
	Port int
	// Interface, HardwareType and PacketType are sll_ifindex, sll_hatype and sll_pkttype, for a packet socket (packet(7)).
	Interface    int
	HardwareType uint16
	PacketType   uint8
}

// ReceiveFrom reads one datagram. Unlike unix.Recvfrom, the direct implementation does not allocate.
func ReceiveFrom(fd int, buffer []byte) (n int, from Origin, err error) { return recvfrom(fd, buffer) }
