package ipvs

import (
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	"math/big"
	"strconv"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// requestEncoder converts dynamic values, which have no schema, to the JSON of a request.
type requestEncoder struct {
	// errs has attributes that do not exist, and secrets. Only the schema of a typed attribute can keep a secret out of
	// the state.
	errs spec.FieldErrors
}

// encode returns a value as it appears in a request, or nil if it is null or unknown. It converts primitive types as
// Terraform does for typed attributes.
func (u *requestEncoder) encode(at jsontext.Pointer, v attr.Value, of tftypes.Type) any {
	// An unknown object counts as present, because it may be what makes its parent valid.
	if _, isObject := of.(tftypes.Object); isObject && attribute.IsUnknown(v) {
		return placeholder(of)
	}
	if attribute.IsNullOrUnknown(v) {
		return nil
	}

	switch v := v.(type) {
	case types.Dynamic:
		return u.encode(at, v.UnderlyingValue(), of)
	case types.String:
		return convertPrimitive(v.ValueString(), of)
	case types.Number:
		number := v.ValueBigFloat().Text('f', -1)
		if of != nil && of.Is(tftypes.String) {
			return number
		}
		return jsontext.Value(number)
	case types.Bool:
		if of != nil && of.Is(tftypes.String) {
			return strconv.FormatBool(v.ValueBool())
		}
		return v.ValueBool()
	case types.Tuple, types.List, types.Set:
		return u.encodeList(at, attribute.ListElements(v), of)
	}

	object := map[string]any{}
	all, _ := attribute.MapElements(v)
	for name, member := range all {
		if strings.HasSuffix(name, "_wo") && !attribute.IsNullOrUnknown(member) {
			u.errs = append(u.errs,
				spec.FieldError{Pointer: string(at), Detail: name + " would be stored in the group's state: set this " +
					"health check on the virtual server, or use lvs_real_server"})
			continue
		}
		if o, ok := of.(tftypes.Object); ok && o.AttributeTypes[name] == nil {
			u.errs = append(u.errs, spec.FieldError{Pointer: string(at), Detail: attribute.NoSuchName(name, o.AttributeTypes)})
		}
		if value := u.encode(at.AppendToken(name), member, elementType(of, name)); value != nil {
			object[name] = value
		}
	}
	return object
}

func (u *requestEncoder) encodeList(at jsontext.Pointer, all []attr.Value, of tftypes.Type) []any {
	list := make([]any, len(all))
	for i, element := range all {
		list[i] = u.encode(at.AppendToken(strconv.Itoa(i)), element, elementType(of, ""))
		if list[i] == nil && attribute.IsUnknown(element) {
			list[i] = placeholder(elementType(of, ""))
		}
	}
	return list
}

// placeholder returns a value for an unknown object, or for an unknown element of a list, so that the elements after it keep their
// index. Errors about it are dropped, so it only has to be of the right type.
func placeholder(of tftypes.Type) any {
	switch {
	case of != nil && of.Is(tftypes.Object{}):
		return map[string]any{}
	case of != nil && of.Is(tftypes.Number):
		return 0
	}
	return "0"
}

// elementType returns the type of an element or an attribute; nil if it is not known.
func elementType(of tftypes.Type, name string) tftypes.Type {
	switch of := of.(type) {
	case tftypes.Object:
		return of.AttributeTypes[name]
	case tftypes.Map:
		return of.ElementType
	case tftypes.List:
		return of.ElementType
	case tftypes.Set:
		return of.ElementType
	}
	return nil
}

// convertPrimitive converts text to a number or a boolean, if that is the type and the text allows it.
func convertPrimitive(text string, of tftypes.Type) any {
	switch {
	case of == nil:
	case of.Is(tftypes.Number):
		if number := jsontext.Value(text); number.IsValid() && number.Kind() == '0' {
			return number
		}
	case of.Is(tftypes.Bool):
		if text == "true" || text == "false" {
			return text == "true"
		}
	}
	return text
}

// numberPrecision is the precision of Terraform's numbers in bits.
const numberPrecision = 512

// dynamicValue converts decoded JSON to a value.
func dynamicValue(plain any) attr.Value {
	switch plain := plain.(type) {
	case map[string]any:
		members := make(map[string]attr.Value, len(plain))
		for name, member := range plain {
			members[name] = dynamicValue(member)
		}
		return objectValue(members)
	case []any:
		list := make([]attr.Value, len(plain))
		of := make([]attr.Type, len(plain))
		for i, element := range plain {
			list[i] = dynamicValue(element)
			of[i] = list[i].Type(context.Background())
		}
		return types.TupleValueMust(of, list)
	case json.Number:
		number, _, err := big.ParseFloat(plain.String(), 10, numberPrecision, big.ToNearestEven)
		if err == nil {
			return types.NumberValue(number)
		}
	case bool:
		return types.BoolValue(plain)
	case string:
		return types.StringValue(plain)
	}
	return types.DynamicNull()
}

func objectValue(members map[string]attr.Value) types.Object {
	of := make(map[string]attr.Type, len(members))
	for name, member := range members {
		of[name] = member.Type(context.Background())
	}
	return types.ObjectValueMust(of, members)
}
