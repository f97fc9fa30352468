package connsync

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Load implements Network.
func (s *sockets) Load() (Load, error) {
	member, daemon, udpErr := s.udpLoad()
	tap, tapErr := s.tapLoad()
	return Load{Sent: tap, Received: member, Daemon: daemon}, errors.Join(udpErr, tapErr)
}

// udpLoad reads the sockets on the sync port. Only /proc shows that of the kernel's daemon.
func (s *sockets) udpLoad() (member, daemon SocketLoad, _ error) {
	file := "/proc/net/udp"
	if s.address.Is6() {
		file += "6"
	}
	table, err := os.ReadFile(file)

	suffix := fmt.Sprintf(":%04X", s.port)
	for line := range strings.Lines(string(table)) {
		// sl local_address rem_address st tx_queue:rx_queue tr:when retrnsmt uid timeout inode ref pointer drops
		f := strings.Fields(line)
		if len(f) < 13 || !strings.HasSuffix(f[1], suffix) {
			continue
		}

		load := &daemon
		if f[9] == strconv.FormatUint(s.memberInode, 10) {
			load = &member
		}

		_, unread, _ := strings.Cut(f[4], ":")
		queued, _ := strconv.ParseUint(unread, 16, 64)
		dropped, _ := strconv.ParseUint(f[12], 10, 64)
		load.Queued += queued
		load.Dropped += dropped
	}
	return member, daemon, err
}

func (s *sockets) tapLoad() (load SocketLoad, failure error) {
	raw, err := s.tap.SyscallConn()
	if err != nil {
		return load, err
	}

	err = raw.Control(func(fd uintptr) {
		// Reading the statistics resets them.
		var statistics *unix.TpacketStats
		if statistics, failure = unix.GetsockoptTpacketStats(int(fd), unix.SOL_PACKET, unix.PACKET_STATISTICS); failure != nil {
			return
		}
		load.Dropped = s.tapDrops.Add(uint64(statistics.Drops))

		// The option's first number is SK_MEMINFO_RMEM_ALLOC.
		var queued int
		queued, failure = unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MEMINFO)
		load.Queued = uint64(queued)
	})
	return load, cmp.Or(err, failure)
}
