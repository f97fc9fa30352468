package released

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestLosses(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		recorded, got string
		want          []Loss
	}{
		"added fields":      {`{"a":[{"b":1}]}`, `{"a":[{"b":1,"c":2}],"d":3}`, nil},
		"other formatting":  {`{"a": "\u003c", "b": [ 1 ], "c": null}`, `{"c":null,"b":[1],"a":"<"}`, nil},
		"renamed field":     {`{"a":[{"b":1}]}`, `{"a":[{"c":1}]}`, []Loss{{"/a/0/b", "1", ""}}},
		"dropped null":      {`{"a":null}`, `{}`, []Loss{{"/a", "null", ""}}},
		"emptied object":    {`{"a":{}}`, `{"a":null}`, []Loss{{"/a", "{}", "null"}}},
		"other type":        {`{"a":1}`, `{"a":"1"}`, []Loss{{"/a", "1", `"1"`}}},
		"shorter array":     {`{"a":[1,2]}`, `{"a":[1]}`, []Loss{{"/a", "[1,2]", "[1]"}}},
		"rounded big value": {`[9007199254740993]`, `[9007199254740992]`, []Loss{{"/0", "9007199254740993", "9007199254740992"}}},
	} {
		if diff := cmp.Diff(tt.want, Losses(t, []byte(tt.recorded), []byte(tt.got))); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
