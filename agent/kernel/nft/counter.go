package nft

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/mdlayher/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
)

func counterID(name string) []*nl.RtAttr {
	return []*nl.RtAttr{text(unix.NFTA_OBJ_NAME, name), number(unix.NFTA_OBJ_TYPE, unix.NFT_OBJECT_COUNTER)}
}

// AddCounter creates a named counter.
func (tx *Transaction) AddCounter(name string) {
	tx.add(unix.NFT_MSG_NEWOBJ, unix.NLM_F_CREATE, append(counterID(name), nested(unix.NFTA_OBJ_DATA))...)
}

// ReadCounter returns the packets of a named counter, or 0 if the table does not exist.
func (t Table) ReadCounter(conn *nlbatch.Conn, name string) (packets uint64, _ error) {
	const headerSize = 4 // struct nfgenmsg

	r := conn.NewRequest()
	t.encode(r, message{kind: unix.NFT_MSG_GETOBJ, attributes: counterID(name)})
	err := conn.Exchange(context.Background(), r, func(reply nlbatch.Reply) (last bool, _ error) {
		if reply.Type == unix.NLMSG_ERROR {
			return true, reply.Err()
		}
		if value := attribute(attribute(reply.Body[headerSize:], unix.NFTA_OBJ_DATA), unix.NFTA_COUNTER_PACKETS); len(value) == 8 {
			packets = binary.BigEndian.Uint64(value)
		}
		return true, nil
	})
	if err != nil && !errors.Is(err, unix.ENOENT) {
		return 0, fmt.Errorf("read the counter of the nftables table %s: %w", t.Name, err)
	}
	return packets, nil
}

// attribute returns the value of a netlink attribute, or nil.
func attribute(list []byte, kind uint16) []byte {
	decoder, err := netlink.NewAttributeDecoder(list)
	for err == nil && decoder.Next() {
		if decoder.Type() == kind {
			return decoder.Bytes()
		}
	}
	return nil
}
