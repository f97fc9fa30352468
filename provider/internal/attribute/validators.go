package attribute

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
)

// IsAddress accepts IP addresses.
type IsAddress struct {
	// Resource names the resource in the summary of an error, such as "BGP Peer".
	Resource string
}

// Description returns the description as plain text.
func (IsAddress) Description(context.Context) string { return "an address" }

// MarkdownDescription returns the same text as Description.
func (v IsAddress) MarkdownDescription(ctx context.Context) string { return v.Description(ctx) }

// ValidateString implements validator.String.
func (v IsAddress) ValidateString(_ context.Context, req validator.StringRequest, resp *validator.StringResponse) {
	if req.ConfigValue.IsUnknown() {
		return
	}
	if _, err := netip.ParseAddr(req.ConfigValue.ValueString()); err != nil {
		resp.Diagnostics.AddAttributeError(req.Path, "Unable to Validate "+v.Resource,
			fmt.Sprintf("%q is not an address: write 192.0.2.12 or 2001:db8::12", req.ConfigValue.ValueString()))
	}
}

// IsPrefix accepts addresses with a prefix length.
type IsPrefix struct{}

// Description returns the description as plain text.
func (IsPrefix) Description(context.Context) string { return "an address with a prefix length" }

// MarkdownDescription returns the same text as Description.
func (v IsPrefix) MarkdownDescription(ctx context.Context) string { return v.Description(ctx) }

// ValidateString implements validator.String.
func (IsPrefix) ValidateString(_ context.Context, req validator.StringRequest, resp *validator.StringResponse) {
	if req.ConfigValue.IsUnknown() {
		return
	}
	if _, err := netip.ParsePrefix(req.ConfigValue.ValueString()); err != nil {
		resp.Diagnostics.AddAttributeError(req.Path, "Unable to Validate VRRP Instance",
			fmt.Sprintf("%q is not an address with a prefix length: write 192.0.2.100/24",
				req.ConfigValue.ValueString()))
	}
}
