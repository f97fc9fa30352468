package spec

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

// A field of Desired without a row in the tables could be neither stored nor loaded.
func TestKinds_EachFieldOfDesiredStoresOneKind(t *testing.T) {
	t.Parallel()
	const key = "web/192.0.2.21:80" // every storage accepts it
	stores := map[string][]Kind{}
	for _, kind := range StoredKinds() {
		put, err := DecodeChange(kind, key, []byte("{}"))
		if err != nil {
			t.Fatalf("decode %s: %v", kind, err)
		}
		d, err := Desired{}.With(put)
		if err != nil {
			t.Fatal(err)
		}
		for field, value := range reflect.ValueOf(d).Fields() {
			if !value.IsZero() {
				stores[field.Name] = append(stores[field.Name], kind)
			}
		}
		if exists, _ := d.Has(kind, key); exists != (kind.info() != nil) {
			t.Errorf("Has(%s) = %t after a put", kind, exists)
		}
		d, err = d.With(Change{Kind: kind, Key: key})
		if exists, _ := d.Has(kind, key); exists || err != nil {
			t.Errorf("Has(%s) = %t after a delete, error %v", kind, exists, err)
		}
	}
	for field := range reflect.TypeFor[Desired]().Fields() {
		if field.Name != "Revision" && len(stores[field.Name]) != 1 {
			t.Errorf("Desired.%s stores %q, want one kind", field.Name, stores[field.Name])
		}
	}
}

// A kind of check that is missing from checkKinds would go unvalidated and lose its secrets.
func TestCheckKinds_MatchTheFieldsOfHealthCheck(t *testing.T) {
	t.Parallel()
	for field := range reflect.TypeFor[HealthCheck]().Fields() {
		if field.Type.Kind() != reflect.Pointer || field.Type.Elem().Kind() != reflect.Struct {
			continue
		}
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		var v HealthCheck
		if err := Decode(fmt.Appendf(nil, `{%q: {}}`, name), &v); err != nil {
			t.Fatal(err)
		}
		if got := v.kinds(); len(got) != 1 || got[0].name != name {
			t.Errorf("a health check with %s has the kinds %+v", name, got)
		}
	}
}
