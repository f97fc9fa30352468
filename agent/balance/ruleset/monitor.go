package ruleset

import (
	"bytes"
	"errors"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// monitor notices changes that others make to our tables. Reloading a firewall often flushes the whole ruleset, and
// services cannot wait for the next resync then.
type monitor struct {
	socket *netlink.Conn
	done   chan struct{}
}

func startMonitor(k *kernel, changed func()) (*monitor, error) {
	socket, err := netlink.Dial(unix.NETLINK_NETFILTER, &netlink.Config{NetNS: k.Namespace, Groups: 1 << (unix.NFNLGRP_NFTABLES - 1)})
	if err != nil {
		return nil, err
	}

	m := &monitor{socket, make(chan struct{})}
	go func() {
		defer close(m.done)
		for {
			messages, err := socket.Receive()
			if errors.Is(err, unix.ENOBUFS) { // notifications were lost
				changed()
			} else if err != nil {
				return
			}

			for _, message := range messages {
				byAnotherProgram := message.Header.PID != k.Port()
				if byAnotherProgram && namesOurTable(message) {
					changed()
				}
			}
		}
	}()
	return m, nil
}

func namesOurTable(m netlink.Message) bool {
	return bytes.Contains(m.Data, []byte(TableName+"\x00")) || bytes.Contains(m.Data, []byte(ClientTableName+"\x00"))
}

func (m *monitor) stop() {
	_ = m.socket.Close() // it only receives
	<-m.done
}
