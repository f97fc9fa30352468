package ipvs

import (
	"maps"
	"reflect"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A server in a group has the same attributes as a single one, except secrets, which would be in the state.
func TestServerOfAGroupHasTheAttributesOfARealServer(t *testing.T) {
	t.Parallel()
	var fieldsOf func(in reflect.Type) map[string]reflect.Type
	fieldsOf = func(in reflect.Type) map[string]reflect.Type {
		fields := map[string]reflect.Type{}
		for i := range in.NumField() {
			field := in.Field(i)
			if field.Anonymous {
				maps.Copy(fields, fieldsOf(field.Type))
				continue
			}
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			fields[name] = field.Type
		}
		return fields
	}
	var compare func(at string, of tftypes.Type, in reflect.Type)
	compare = func(at string, of tftypes.Type, in reflect.Type) {
		for in.Kind() == reflect.Pointer || in.Kind() == reflect.Slice {
			in = in.Elem()
		}
		if list, ok := of.(tftypes.List); ok {
			of = list.ElementType
		}
		object, ok := of.(tftypes.Object)
		if !ok {
			return
		}
		fields := fieldsOf(in)
		for name, inner := range object.AttributeTypes {
			switch field := fields[name]; {
			case strings.HasSuffix(name, "_wo") || strings.HasSuffix(name, "_wo_version"):
			case field == nil:
				t.Errorf("%s.%s is no field of a request", at, name)
			default:
				compare(at+"."+name, inner, field)
			}
		}
	}
	compare("server", serverType().TerraformType(t.Context()), reflect.TypeFor[spec.RealServer]())
}
