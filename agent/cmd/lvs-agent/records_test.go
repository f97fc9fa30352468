package main

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/snapshot"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOperatorListsAndClearsRecords(t *testing.T) {
	t.Parallel()
	state := store.InMemory()
	if _, err := state.Update(func(d spec.Desired) ([]spec.Change, error) {
		web := spec.OwnershipKey(spec.KindVirtualServer, "web")
		missed := spec.MissedChanges{Remember: []spec.MissedChange{{Director: "d3", Kind: spec.KindVirtualServer, Key: "web", Deleted: true}}}
		return append(missed.Changes(d), spec.PlanNote{Caller: "ci"}.Put(web), spec.PlanNote{Caller: "admin"}.Put(web)), nil
	}); err != nil {
		t.Fatal(err)
	}
	var unused struct{ httpapi.Director }
	routes := httpapi.Routes(httpapi.Config{Store: state, Director: unused, Snapshots: &snapshot.Cache{}, Log: slog.New(slog.DiscardHandler)})
	server := httptest.NewServer(routes)
	t.Cleanup(server.Close)
	for _, step := range [][2]string{
		{"plan-notes clear", "or else --all"},
		{"plan-notes clear --caller ci", "ci virtual server web 1"},
		{"plan-notes list --caller ci", "no plan notes"},
		{"plan-notes list web --json", `"caller":"admin"`},
		{"missed-changes list --director d3", "d3 delete virtual server web"},
		{"missed-changes clear --all", "deleted:"},
		{"missed-changes list", "no missed changes"},
	} {
		output, err := command(t, append(strings.Fields(step[0]), "--endpoint", server.URL)...)
		if err != nil {
			output = err.Error()
		}
		if !strings.Contains(strings.Join(strings.Fields(output), " "), step[1]) {
			t.Errorf("%s prints %q, want %q", step[0], output, step[1])
		}
	}
}
