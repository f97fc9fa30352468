package httpapi

import (
	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// readsSensitive reports whether the caller gets the sensitive fields of specs. A partner does, because it compares them
// with its own.
func (c caller) readsSensitive() bool { return c.writesAll() || c.isPartner() }

// hideSensitive is a huma.Transformer, so that it covers every route.
func hideSensitive(c huma.Context, _ string, v any) (any, error) {
	if callerOf(c.Context()).readsSensitive() {
		return v, nil
	}
	return spec.Hide(v), nil
}
