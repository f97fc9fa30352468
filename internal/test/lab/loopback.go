package lab

import (
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"syscall"
)

// claimPort is a UDP port that the owner of a loopback address binds there. It is above the ports that Linux gives to
// clients.
const claimPort = 65535

// Loopback returns an address in 127.0.0.0/8 that no other test is using, in this process or another. So a closed port there
// refuses connections until the test itself listens on it again. On 127.0.0.1 another test may get the same port.
func Loopback(t TB) netip.Addr {
	t.Helper()
	for {
		// 127.0.0.0/9 is for addresses that are chosen by hand.
		address := netip.AddrFrom4([4]byte{127, byte(128 + rand.IntN(128)), byte(rand.IntN(256)),
			byte(1 + rand.IntN(254))})
		claim, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(address, claimPort)))
		if errors.Is(err, syscall.EADDRINUSE) {
			continue
		}
		if err != nil {
			t.Fatalf("claim a loopback address: %v", err)
		}
		t.Cleanup(func() { _ = claim.Close() })
		return address
	}
}
