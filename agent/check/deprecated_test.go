package check

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var _ func(*Checker, spec.ServerKey) (Verdict, string) = (*Checker).Server

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	if got, want := fmt.Sprint([]Verdict{Unknown, Passing, Failing, Suspect, Assumed}), "[unknown passing failing suspect assumed]"; got != want {
		t.Errorf("constants are %s, want %s", got, want)
	}

	c := New(Config{Prober: Assume{}})
	c.Set(spec.Desired{CheckScripts: map[string]spec.CheckScript{"proxy": spec.DefaultCheckScript()}})
	if got, want := c.Remember(), c.Snapshot(); !reflect.DeepEqual(got, want) {
		t.Errorf("Remember returned %+v, want %+v", got, want)
	}
}
