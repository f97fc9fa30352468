// Package private reads and writes strings in the private state of a resource.
package private

import (
	"context"
	"encoding/json"

	"github.com/hashicorp/terraform-plugin-framework/diag"
)

// State is the private state of a resource: data that Terraform stores alongside its attributes.
type State interface {
	GetKey(ctx context.Context, key string) ([]byte, diag.Diagnostics)
	SetKey(ctx context.Context, key string, value []byte) diag.Diagnostics
}

// Get returns the value of a key, or "" if it has none.
func Get(ctx context.Context, p State, key string) (value string) {
	data, diags := p.GetKey(ctx, key)
	if diags.HasError() {
		return ""
	}

	if err := json.Unmarshal(data, &value); err != nil {
		return ""
	}
	return value
}

// Set sets a key. An empty value removes it.
func Set(ctx context.Context, diags *diag.Diagnostics, p State, key, value string) {
	var data []byte
	if value != "" {
		data, _ = json.Marshal(value) // a string always encodes
	}
	diags.Append(p.SetKey(ctx, key, data)...)
}
