package spec

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestWarnings_AreSentAsTextAndStructured(t *testing.T) {
	t.Parallel()
	ws := Warnings{{Code: WarningSecretRemoved, Pointer: "/password", Message: "gone", Fix: "set it", Step: Repair("true")}}.About(KindBGPPeer.Named("r1"))
	const details = `"warning_details":[{"code":"secret_removed","object":{"kind":"bgp_peer","name":"r1"},` +
		`"pointer":"/password","message":"gone","fix":"set it","step":{"command":"true","effect":"repairs"}}]`
	status, err := Encode(Status{WarningFields: ws.Fields()})
	if want := `"warnings":["gone: set it"],` + details; err != nil || !strings.Contains(string(status), want) {
		t.Errorf("status is %s, %v, want %s in it", status, err, want)
	}
	var o Object[BGPPeer, BGPPeerState]
	o.SetWarnings(ws)
	object, err := Encode(o)
	if want := `"warnings":[{"pointer":"/password","detail":"gone: set it"}],` + details; err != nil || !strings.Contains(string(object), want) {
		t.Errorf("object is %s, %v, want %s in it", object, err, want)
	}
	if diff := cmp.Diff(ws, o.WarningDetails); diff != "" {
		t.Errorf("warnings (-want +got):\n%s", diff)
	}
}

func TestWarnings_GuideListsEveryCode(t *testing.T) {
	t.Parallel()
	codes := func(file, pattern string) (all []string) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
			all = append(all, strings.Split(string(match[1]), "`, `")...)
		}
		slices.Sort(all)
		return all
	}
	declared := codes("warning_codes.go", `WarningCode = "(\w+)"`)
	documented := codes("../../templates/guides/warnings.md.tmpl", "(?m)^\\| `([^|]+)` \\|")
	if diff := cmp.Diff(declared, documented); diff != "" || declared == nil {
		t.Errorf("codes (-declared +documented):\n%s", diff)
	}
}
