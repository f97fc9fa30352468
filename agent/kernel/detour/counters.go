package detour

import (
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
)

// counterName is that of the one counter of a netdev table.
const counterName = "segments"

func arrivalsTable(drain string) nft.Table {
	return nft.Table{Family: nftables.TableFamilyNetdev, Name: tablePrefix + "kept-" + drain}
}

// Packets implements Network.
func (k *Kernel) Packets(name string) (forwarded, received uint64, err error) {
	err = k.withSockets(func() (err error) {
		for _, family := range families {
			packets, err := family.table(name).ReadCounter(k.netfilter, counterName)
			if err != nil {
				return err
			}
			forwarded += packets
		}

		received, err = arrivalsTable(name).ReadCounter(k.netfilter, counterName)
		return err
	})
	return forwarded, received, err
}

// countArrivals creates the table that counts the segments for kept VIPs, unless it exists.
func (k *Kernel) countArrivals(name string, vips []VIP) error {
	tx := nft.Transaction{Table: arrivalsTable(name)}
	if tx.Exists(k.netfilter) {
		return nil
	}
	tx.AddTable()
	tx.AddCounter(counterName)

	hooked := map[string]bool{}
	for _, vip := range vips {
		chain := "ingress-" + vip.Interface
		if !hooked[chain] {
			tx.EmptyChain(chain, nft.Ingress(vip.Interface, countingPriority))
			hooked[chain] = true
		}

		for _, f := range families {
			if f.contains(vip.Address) {
				tx.AddRule(chain, slices.Concat(isForThisHost(), f.segment().matches, f.destination().is(vip.Address.AsSlice()...), count()))
			}
		}
	}
	return tx.Commit(k.netfilter)
}

func count() []expr.Any {
	return []expr.Any{&expr.Objref{Type: unix.NFT_OBJECT_COUNTER, Name: counterName}}
}
