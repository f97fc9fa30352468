package daemon

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"net"
	"os"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/discovery"
	"github.com/lvs-director/terraform-provider-lvs/agent/control/handover"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/defaultroute"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/lineage"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/reach"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/tenure"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/drain"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/moves"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/released"
)

// The code of 0.9.0 wrote the files in testdata/0.9.0, with a made-up value in every field. They are never regenerated.

// A new agent ignores the fields that it does not know, so only this test notices a renamed one.
func TestReleasedHandoverArrivesWhole(t *testing.T) {
	recording := readRecording(t, "handover.jsonl")
	from := replayHandover(t, recording)
	if from.Version() != "0.9.0" || from.StatePath() != "/var/lib/lvs-agent/state.db" || !from.Offers("api") {
		t.Errorf("the offer has version %q, state %q and an API socket: %t", from.Version(), from.StatePath(), from.Offers("api"))
	}

	bodies := map[handover.Step]jsontext.Value{}
	for line := range bytes.Lines(recording) {
		var message struct {
			Step handover.Step  `json:"step"`
			Body jsontext.Value `json:"body"`
		}
		if err := spec.DecodeAnswer(bytes.NewReader(line), &message); err != nil {
			t.Fatal(err)
		}
		bodies[message.Step] = message.Body
	}

	wantStepWhole[runtimeState](t, from, handover.State, bodies)
	wantStepWhole[vrrp.Handover](t, from, handover.Instances, bodies)
	wantStepWhole[history](t, from, handover.Rest, bodies)
}

// wantStepWhole receives a step as the new agent does, and compares what it would hand over next with the recording.
func wantStepWhole[Body any](t *testing.T, from *handover.Predecessor, step handover.Step, recorded map[handover.Step]jsontext.Value) {
	t.Helper()
	var body Body
	if err := from.Await(t.Context(), step, &body); err != nil {
		t.Fatal(err)
	}
	got, err := spec.Encode(body)
	if err != nil {
		t.Fatal(err)
	}
	released.WantWhole(t, string(step), recorded[step], got)
}

// replayHandover plays a running agent that offers one socket, and sends the recorded messages.
func replayHandover(t *testing.T, recording []byte) *handover.Predecessor {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	check(err)
	sender, receiver := os.NewFile(uintptr(pair[0]), "sender"), os.NewFile(uintptr(pair[1]), "receiver")
	_, err = sender.Write(recording) // which fits into the socket's buffer
	check(err)

	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	check(err)
	socket, err := listener.File()
	check(err)

	// The socket has to follow the connection, so both get descriptors above those in use.
	const unused = 900
	for i, f := range []*os.File{receiver, socket} {
		fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, unused+i)
		check(err)
		if fd != unused+i {
			t.Fatalf("descriptor %d is in use", unused+i)
		}
	}
	check(errors.Join(sender.Close(), receiver.Close(), socket.Close(), listener.Close()))

	t.Setenv("LVS_AGENT_HANDOVER", strconv.Itoa(unused))
	from, err := handover.FromEnvironment()
	check(err)
	if from == nil {
		t.Fatal("the environment variable of the release is ignored")
	}
	t.Cleanup(func() { _ = from.Close() })
	return from
}

// The released state files in agent/state/store have only some of the ledgers, and the store does not know their types.
func TestReleasedLedgersOpenWhole(t *testing.T) {
	t.Parallel()
	readers := map[string]func([]byte) ([]byte, error){
		ledgerServices:       rewriteLedger[ipvs.ServiceKey],
		ledgerSettings:       rewriteLedger[ipvssettings.Original],
		ledgerTerms:          rewriteLedger[tenure.Record],
		ledgerPlaces:         rewriteLedger[balance.Place],
		ledgerLookups:        rewriteLedger[discovery.Success],
		ledgerDemoted:        rewriteLedger[moves.Demotion],
		ledgerLineage:        rewriteLedger[lineage.Record],
		ledgerOverrides:      rewriteLedger[lineage.OverrideRecord],
		ledgerGateways:       rewriteLedger[defaultroute.Record],
		ledgerRouters:        rewriteLedger[reach.KnownRouter],
		ledgerDrains:         rewriteLedger[drain.Record],
		"addresses":          rewriteLedger[link.ClaimedAddress],
		"interfaces":         rewriteLedger[spec.VirtualLink],
		"interface_settings": rewriteLedger[link.Setting],
	}

	var ledgers map[string]jsontext.Value
	if err := spec.Decode(readRecording(t, "ledgers.json"), &ledgers); err != nil {
		t.Fatal(err)
	}
	for name, recorded := range ledgers {
		rewrite, known := readers[name]
		if !known {
			t.Errorf("nothing reads the ledger %q", name)
			continue
		}
		got, err := rewrite(recorded)
		if err != nil {
			t.Errorf("ledger %s: %v", name, err)
			continue
		}
		released.WantWhole(t, "ledger "+name, recorded, got)
	}
}

// rewriteLedger decodes and encodes entries as store.Ledger does.
func rewriteLedger[Entry comparable](data []byte) ([]byte, error) {
	var entries []Entry
	if err := spec.Decode(data, &entries); err != nil {
		return nil, err
	}
	return spec.Encode(entries)
}

func readRecording(t *testing.T, name string) []byte {
	t.Helper()
	data, err := os.ReadFile("testdata/0.9.0/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return data
}
