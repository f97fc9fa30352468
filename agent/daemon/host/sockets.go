package host

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"io"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

// socketSample bounds how much of each socket table is read. A busy proxy has hundreds of thousands of sockets.
const socketSample = 4096

// Socket is a TCP socket of the host. A listener has no remote address.
type Socket struct{ Local, Remote netip.AddrPort }

// Sockets returns the listeners, and a sample of the open and recently closed connections.
func (kernelNetwork) Sockets() (all []Socket) {
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		if f, err := os.Open(table); err == nil {
			all = append(all, parseSockets(f)...)
			_ = f.Close() // it was only read
		}
	}
	return all
}

// parseSockets reads the format of /proc/net/tcp. It omits handshakes in progress, whose other side may not exist.
func parseSockets(table io.Reader) (all []Socket) {
	const synSent, synReceived, listening = "02", "03", "0A"
	for lines := bufio.NewScanner(table); len(all) < socketSample && lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) < 4 || fields[3] == synSent || fields[3] == synReceived {
			continue
		}

		s := Socket{Local: socketAddress(fields[1])}
		if fields[3] != listening {
			s.Remote = socketAddress(fields[2])
		}
		if s.Local.IsValid() {
			all = append(all, s)
		}
	}

	return all
}

// socketAddress reads an address, which is printed as 32-bit words in host byte order, and a port.
func socketAddress(text string) netip.AddrPort {
	address, port, _ := strings.Cut(text, ":")
	words, errAddress := hex.DecodeString(address)
	number, errPort := strconv.ParseUint(port, 16, 16)
	if errAddress != nil || errPort != nil || len(words)%4 != 0 {
		return netip.AddrPort{}
	}

	for word := range slices.Chunk(words, 4) {
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	a, _ := netip.AddrFromSlice(words) // another length gives an invalid result
	return netip.AddrPortFrom(a.Unmap(), uint16(number))
}
