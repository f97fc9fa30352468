package detour

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
)

// counterName is that of the one counter of a netdev table.
const counterName = "segments"

func arrivalsTable(drain string) table {
	return table{nftables.TableFamilyNetdev, tablePrefix + "kept-" + drain}
}

// Packets implements Network.
func (k *Kernel) Packets(name string) (forwarded, received uint64, err error) {
	err = k.withSockets(func() (err error) {
		for _, family := range families {
			packets, err := family.table(name).readCounter(k.netfilter)
			if err != nil {
				return err
			}
			forwarded += packets
		}

		received, err = arrivalsTable(name).readCounter(k.netfilter)
		return err
	})
	return forwarded, received, err
}

// countArrivals creates the table that counts the segments for kept VIPs, unless it exists.
func (k *Kernel) countArrivals(name string, vips []VIP) error {
	tx := transaction{table: arrivalsTable(name)}
	if tx.has(k.netfilter, unix.NFT_MSG_GETTABLE) {
		return nil
	}
	tx.addTable()
	tx.addCounter()

	hooked := map[string]bool{}
	for _, vip := range vips {
		chain := "ingress-" + vip.Interface
		if !hooked[chain] {
			tx.emptyChain(chain, hookAt(unix.NF_NETDEV_INGRESS, countingPriority, text(unix.NFTA_HOOK_DEV, vip.Interface)))
			hooked[chain] = true
		}

		for _, f := range families {
			if f.contains(vip.Address) {
				tx.addRule(chain, slices.Concat(isForThisHost(), f.segment().matches, f.destination().is(vip.Address.AsSlice()...), count()))
			}
		}
	}
	return tx.commit(k.netfilter)
}

func count() []expr.Any {
	return []expr.Any{&expr.Objref{Type: unix.NFT_OBJECT_COUNTER, Name: counterName}}
}

func counterID() []*nl.RtAttr {
	return []*nl.RtAttr{text(unix.NFTA_OBJ_NAME, counterName), number(unix.NFTA_OBJ_TYPE, unix.NFT_OBJECT_COUNTER)}
}

func (tx *transaction) addCounter() {
	tx.add(unix.NFT_MSG_NEWOBJ, unix.NLM_F_CREATE, append(counterID(), nested(unix.NFTA_OBJ_DATA))...)
}

// readCounter returns 0 if the table does not exist.
func (t table) readCounter(conn *nlbatch.Conn) (packets uint64, _ error) {
	const headerSize = 4 // struct nfgenmsg

	r := conn.NewRequest()
	t.encode(r, message{kind: unix.NFT_MSG_GETOBJ, attributes: counterID()})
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
		return 0, fmt.Errorf("read the counter of the nftables table %s: %w", t.name, err)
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
