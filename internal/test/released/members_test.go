package released

import (
	"reflect"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestAddedMembers(t *testing.T) {
	t.Parallel()
	type inner struct {
		At time.Time `json:"at,omitzero"`
	}
	type entry struct {
		inner
		Last     *inner `json:"last"`
		Untagged int
		Unstored int `json:"-"`
	}

	for recorded, want := range map[string][]string{
		`[{"at":"noon","last":{"at":"noon"},"Untagged":1}]`: nil,
		`[{"at":"noon","last":{},"Untagged":1}]`:            {"/0/last/at"},
		`[{}]`:                                              {"/0/at", "/0/last", "/0/Untagged"},
	} {
		if diff := cmp.Diff(want, AddedMembers(t, []byte(recorded), reflect.TypeFor[[]entry]())); diff != "" {
			t.Errorf("%s (-want +got):\n%s", recorded, diff)
		}
	}
}
