package httpapi

import (
	"net/netip"
	"reflect"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyBodiesLackSchemasWithoutTheDocument(t *testing.T) {
	full, lean := humaConfig("").Components.Schemas, withoutDocument(humaConfig("")).Components.Schemas
	for _, parameter := range []reflect.Type{
		reflect.TypeFor[string](), reflect.TypeFor[[]int](), reflect.TypeFor[time.Time](), reflect.TypeFor[netip.Addr](),
	} {
		if got, want := lean.Schema(parameter, true, ""), full.Schema(parameter, true, ""); !reflect.DeepEqual(got, want) {
			t.Errorf("%s has the schema %+v, want %+v", parameter, got, want)
		}
	}
	if lean.Schema(reflect.TypeFor[spec.Status](), true, ""); len(lean.Map()) > 0 {
		t.Errorf("a body has registered %d schemas", len(lean.Map()))
	}
}
