// Package functions implements the provider-defined functions. None of them contacts a director.
package functions

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/function"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// strictFunction finds names that a nested attribute does not have. Terraform drops them before a provider sees them.
type strictFunction struct{ resources []func() resource.Resource }

// NewStrict returns the constructor of the function strict, which knows the schemas of these resources.
func NewStrict(resources []func() resource.Resource) func() function.Function {
	return func() function.Function { return strictFunction{resources} }
}

func (strictFunction) Metadata(_ context.Context, _ function.MetadataRequest, resp *function.MetadataResponse) {
	resp.Name = "strict"
}

func (strictFunction) Definition(_ context.Context, _ function.DefinitionRequest, resp *function.DefinitionResponse) {
	resp.Definition = function.Definition{
		Summary: "Reject unknown attribute names in a nested value",
		MarkdownDescription: "Returns the value unchanged, or fails if it contains a name that the attribute's schema " +
			"does not define. Use it for a value that is not written in the configuration, such as decoded YAML, in which the " +
			"provider [cannot find a misspelled name](../guides/safe-changes.md#misspelled-attribute-names).",
		Parameters: []function.Parameter{
			function.StringParameter{Name: "attribute", MarkdownDescription: "Resource type and attribute name, " +
				"separated by a dot, such as `lvs_virtual_server.health_check`."},
			function.DynamicParameter{Name: "value", AllowNullValue: true, AllowUnknownValues: true,
				MarkdownDescription: "Value to check."},
		},
		Return: function.DynamicReturn{},
	}
}

func (f strictFunction) Run(ctx context.Context, req function.RunRequest, resp *function.RunResponse) {
	var at string
	var value types.Dynamic
	resp.Error = req.Arguments.Get(ctx, &at, &value)
	if resp.Error != nil {
		return
	}

	of, err := f.typeOfAttribute(ctx, at)
	if err != nil {
		resp.Error = function.NewArgumentFuncError(0, err.Error())
		return
	}
	if unknown := unknownNames(at, value, of); unknown != nil {
		resp.Error = function.NewArgumentFuncError(1, strings.Join(unknown, "; "))
		return
	}
	resp.Error = resp.Result.Set(ctx, value)
}

// typeOfAttribute returns the type of an attribute such as lvs_virtual_server.health_check.
func (f strictFunction) typeOfAttribute(ctx context.Context, at string) (attr.Type, error) {
	kind, names, _ := strings.Cut(at, ".")
	schemas := map[string]attr.Type{}
	for _, newResource := range f.resources {
		r := newResource()
		var named resource.MetadataResponse
		var described resource.SchemaResponse
		r.Metadata(ctx, resource.MetadataRequest{}, &named)
		r.Schema(ctx, resource.SchemaRequest{}, &described)
		schemas[named.TypeName] = described.Schema.Type()
	}

	of, ok := schemas[kind]
	if !ok {
		return nil, fmt.Errorf("%q is not a resource of this provider: use one of %s, followed by a dot and an attribute", kind,
			strings.Join(slices.Sorted(maps.Keys(schemas)), ", "))
	}

	for name := range strings.SplitSeq(names, ".") {
		attributes := attributesOf(of)
		of, ok = attributes[name]
		if !ok {
			return nil, fmt.Errorf("%s: %s", at, attribute.NoSuchName(name, attributes))
		}
	}
	return of, nil
}

// attributesOf returns the attributes of an object type, or of the elements of a list or a map of objects.
func attributesOf(of attr.Type) map[string]attr.Type {
	of = attribute.ShapeOf(of)
	if all, ok := of.(attr.TypeWithElementType); ok {
		return attributesOf(all.ElementType())
	}
	if object, ok := of.(attr.TypeWithAttributeTypes); ok {
		return object.AttributeTypes()
	}
	return nil
}

// unknownNames returns an error message for each name in a value that its type does not have.
func unknownNames(at string, v attr.Value, of attr.Type) (messages []string) {
	if attribute.IsNullOrUnknown(v) {
		return nil
	}

	of = attribute.ShapeOf(of)
	if object, ok := of.(attr.TypeWithAttributeTypes); ok {
		attributes := object.AttributeTypes()
		given, _ := attribute.MapElements(v)
		for _, name := range slices.Sorted(maps.Keys(given)) {
			if attributes[name] == nil {
				messages = append(messages, at+": "+attribute.NoSuchName(name, attributes))
			} else {
				messages = append(messages, unknownNames(at+"."+name, given[name], attributes[name])...)
			}
		}
		return messages
	}

	if all, ok := of.(attr.TypeWithElementType); ok {
		given, _ := attribute.MapElements(v)
		for _, key := range slices.Sorted(maps.Keys(given)) {
			messages = append(messages, unknownNames(at+"["+strconv.Quote(key)+"]", given[key], all.ElementType())...)
		}
		for i, element := range attribute.ListElements(v) {
			messages = append(messages, unknownNames(fmt.Sprintf("%s[%d]", at, i), element, all.ElementType())...)
		}
	}
	return messages
}
