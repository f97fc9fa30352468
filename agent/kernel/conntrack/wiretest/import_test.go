package wiretest

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntrack"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedRoot) }

// connection returns an entry whose addresses begin with a prefix.
func connection(prefix string, clientPort, sourcePort int) conntrack.Entry {
	at := func(host string, port int) netip.AddrPort {
		return netip.AddrPortFrom(netip.MustParseAddr(prefix+host), uint16(2000+port))
	}
	return conntrack.Entry{
		Protocol: unix.IPPROTO_TCP, Timeout: time.Hour,
		Client: at("1", clientPort), Virtual: at("100", 0), Server: at("21", 0), Source: at("99", sourcePort),
	}
}

func newTable(t *testing.T) *conntrack.Table {
	t.Helper()
	table := &conntrack.Table{}
	t.Cleanup(table.Close)

	// The first use selects the namespace.
	must(t, lab.Start(t).Host(t, "d1").Do(func() error {
		return table.Export(t.Context(), []conntrack.Entry{connection("192.0.2.", 0, 0)})
	}))
	return table
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Few ports make the entries collide, within a batch and with earlier ones.
func TestImport_KeepsTheNewestEntryOfEachPort(t *testing.T) {
	const ports = 40
	table, dice := newTable(t), rand.New(rand.NewPCG(1, 2))

	for _, prefix := range []string{"192.0.2.", "2001:db8::"} {
		var newest []conntrack.Entry
		for round := range 100 {
			batch := make([]conntrack.Entry, dice.IntN(80))
			for i := range batch {
				e := connection(prefix, dice.IntN(ports), dice.IntN(ports))
				e.Closed = dice.IntN(3) == 0
				isReplaced := func(old conntrack.Entry) bool { return old.Client == e.Client || old.Source == e.Source }
				batch[i], newest = e, append(slices.DeleteFunc(newest, isReplaced), e)
			}
			must(t, table.Import(t.Context(), batch))

			got := slices.Clone(newest)
			must(t, table.Export(t.Context(), got))
			if !slices.Equal(got, newest) {
				t.Fatalf("round %d: the kernel has\n%v, want\n%v", round, got, newest)
			}
		}
	}
}

func TestCopying_DoesNotAllocateForEachBatch(t *testing.T) {
	const batches = 10
	table, entries := newTable(t), make([]conntrack.Entry, 64*batches)
	for i := range entries {
		entries[i] = connection("192.0.2.", i, i)
	}

	allocations := testing.AllocsPerRun(3, func() {
		must(t, table.Import(t.Context(), entries))
		must(t, table.Export(t.Context(), entries))
	})
	if allocations >= batches {
		t.Errorf("%v allocations for %d batches", allocations, batches)
	}
}

func TestImport_CreatesEntriesWithoutSourceNAT(t *testing.T) {
	table := newTable(t)

	for _, prefix := range []string{"192.0.2.", "2001:db8::"} {
		plain := connection(prefix, 1, 1)
		plain.Source = plain.Client
		must(t, table.Import(t.Context(), []conntrack.Entry{plain}))

		got := []conntrack.Entry{plain, connection(prefix, 1, 1)}
		must(t, table.Export(t.Context(), got))
		if got[0] != plain || got[1].Source.IsValid() {
			t.Errorf("the kernel has %v, want only %v", got, plain)
		}
	}
}
