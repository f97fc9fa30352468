package missed

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

func TestLimitedTokenUsesTheKeepersNames(t *testing.T) {
	t.Parallel()
	c, err := client.New(client.Config{Name: "lb-b", Endpoint: "https://192.0.2.12:8443"})
	if err != nil {
		t.Fatal(err)
	}
	l := NewLog(&cluster.Cluster{Directors: map[string]*cluster.Director{"lb-b": cluster.NewDirector(c)}})
	for limited, want := range map[bool]string{true: "d2", false: "lb-b"} {
		keeper := &spec.Snapshot{Limited: limited, Partners: spec.Partners{"d2": c.Endpoint(), "d3": "https://192.0.2.13:8443"}}
		if got := l.remoteName(keeper, "lb-b"); got != want || l.localName(keeper, got) != "lb-b" {
			t.Errorf("limited %t: the record names %s, want %s", limited, got, want)
		}
	}
}
