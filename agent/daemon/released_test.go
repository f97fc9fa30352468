package daemon

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/discovery"
	"github.com/lvs-director/terraform-provider-lvs/agent/control/handover"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/defaultroute"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/lineage"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/reach"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/realserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/tenure"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/drain"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/manual"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/moves"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/released"
)

// The code of each release wrote the files in testdata/RELEASE, with a made-up value in every field. They are never regenerated.

// A new agent ignores the fields that it does not know, so only this test notices a renamed one.
func TestReleasedHandoverArrivesWhole(t *testing.T) {
	recording := readRecording(t, released.Version, "handover.jsonl")
	from, err := replayHandover(t, recording)
	if err != nil {
		t.Fatal(err)
	}
	if from.Version() != released.Version || from.StatePath() != "/var/lib/lvs-agent/state.db" || !from.Offers("api") {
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

func TestHandoverOfAnUnsupportedReleaseIsRejected(t *testing.T) {
	_, err := replayHandover(t, readRecording(t, "0.9.0", "handover.jsonl"))
	if err == nil || !strings.Contains(err.Error(), "restart the agent instead") {
		t.Errorf("got %v, want the advice to restart", err)
	}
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
func replayHandover(t *testing.T, recording []byte) (*handover.Predecessor, error) {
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
	if err != nil {
		check(unix.Close(unused + 1)) // a rejected socket is not taken over
		return nil, err
	}
	if from == nil {
		t.Fatal("the environment variable of the release is ignored")
	}
	t.Cleanup(func() { _ = from.Close() })
	return from, nil
}

// ledgerTypes returns the type of the content of each released ledger.
func ledgerTypes() map[string]reflect.Type {
	return map[string]reflect.Type{
		ledgerServices:       reflect.TypeFor[[]ipvs.ServiceKey](),
		ledgerSettings:       reflect.TypeFor[[]ipvssettings.Original](),
		ledgerTerms:          reflect.TypeFor[[]tenure.Record](),
		ledgerPlaces:         reflect.TypeFor[[]balance.Place](),
		ledgerLookups:        reflect.TypeFor[[]discovery.Success](),
		ledgerDemoted:        reflect.TypeFor[[]moves.Demotion](),
		ledgerLineage:        reflect.TypeFor[[]lineage.Record](),
		ledgerOverrides:      reflect.TypeFor[[]lineage.OverrideRecord](),
		ledgerGateways:       reflect.TypeFor[[]defaultroute.Record](),
		ledgerRouters:        reflect.TypeFor[[]reach.KnownRouter](),
		ledgerDrains:         reflect.TypeFor[[]drain.Record](),
		ledgerAdoptions:      reflect.TypeFor[[]ipvs.ServiceKey](),
		ledgerFailovers:      reflect.TypeFor[[]manual.Record](),
		ledgerLiveness:       reflect.TypeFor[[]realserver.Record](),
		"addresses":          reflect.TypeFor[[]link.ClaimedAddress](),
		"interfaces":         reflect.TypeFor[[]spec.VirtualLink](),
		"interface_settings": reflect.TypeFor[[]link.Setting](),
	}
}

// The released state files in agent/state/store have only some of the ledgers, and the store does not know their types.
func TestReleasedLedgersOpenWhole(t *testing.T) {
	t.Parallel()
	for _, release := range released.Recorded() {
		for name, recorded := range readLedgers(t, release) {
			what := "ledger " + name + " of " + release
			content, known := ledgerTypes()[name]
			if !known {
				t.Errorf("nothing reads the %s", what)
				continue
			}

			entries := reflect.New(content).Interface()
			decodeErr := spec.Decode(recorded, entries)
			got, encodeErr := spec.Encode(entries)
			if err := errors.Join(decodeErr, encodeErr); err != nil {
				t.Errorf("%s: %v", what, err)
				continue
			}
			released.WantWhole(t, what, recorded, got)
		}
	}
}

// An agent ignores a ledger that it does not know, but cannot read one that has an unknown member. A ledger raises no layout, so
// nothing would stop a rollback to an agent that fails on it.
func TestLedgersOfThePreviousReleaseGainNoMember(t *testing.T) {
	t.Parallel()
	recorded := readLedgers(t, released.Version)
	for name, content := range ledgerTypes() {
		for _, member := range released.AddedMembers(t, recorded[name], content) {
			t.Errorf("release %s cannot read the ledger %s with %s: store that in a new ledger", released.Version, name, member)
		}
	}
}

func readLedgers(t *testing.T, release string) (all map[string]jsontext.Value) {
	t.Helper()
	if err := spec.Decode(readRecording(t, release, "ledgers.json"), &all); err != nil {
		t.Fatal(err)
	}
	return all
}

func readRecording(t *testing.T, release, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", release, name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}
