package traffic

import (
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/mdlayher/packet"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// Capture passes each Ethernet frame of a protocol that arrives on eth0 to take; unix.ETH_P_ALL means every protocol,
// and sent frames as well. The frame is valid until take returns.
func Capture(h *lab.Host, protocol int, take func(at time.Time, frame []byte)) (stop func() error, err error) {
	var conn *packet.Conn
	err = h.Do(func() error {
		eth0, err := net.InterfaceByName("eth0")
		if err != nil {
			return err
		}
		if conn, err = packet.Listen(eth0, packet.Raw, protocol, nil); err != nil {
			return err
		}
		return conn.SetPromiscuous(true)
	})
	if err != nil {
		return nil, fmt.Errorf("capture on %s: %w", h.Name(), err)
	}
	var reader sync.WaitGroup
	reader.Go(func() {
		buf := make([]byte, 2048)
		for {
			size, _, err := conn.ReadFrom(buf)
			if err != nil {
				return // closed
			}
			take(time.Now(), buf[:size])
		}
	})
	return func() error {
		err := conn.Close()
		reader.Wait()
		return err
	}, nil
}
