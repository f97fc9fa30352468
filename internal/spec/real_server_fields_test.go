package spec

import (
	"reflect"
	"testing"
)

func TestEveryFieldOfARealServerIsClassified(t *testing.T) {
	t.Parallel()
	for _, field := range reflect.VisibleFields(reflect.TypeFor[RealServer]()) {
		var v RealServer
		switch value := reflect.ValueOf(&v).Elem().FieldByIndex(field.Index); value.Kind() {
		case reflect.Pointer:
			value.Set(reflect.New(field.Type.Elem()))
		case reflect.String:
			value.SetString("x")
		case reflect.Bool:
			value.SetBool(true)
		default:
			value.SetInt(1)
		}

		rows := 0
		for _, row := range realServerFields {
			cleared := v
			if row.clear(&cleared); cleared == (RealServer{}) {
				rows++
			}
		}
		if rows != 1 {
			t.Errorf("%s has %d rows in realServerFields, and needs one", field.Name, rows)
		}
	}
}
