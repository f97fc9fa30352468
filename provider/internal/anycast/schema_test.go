package anycast

import (
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

func TestInvalidAnycastAddressNamesItsResource(t *testing.T) {
	t.Parallel()
	invalid := types.ListValueMust(types.StringType, []attr.Value{types.StringValue("web")})

	var resp validator.ListResponse
	for _, v := range anycastAddressSchema(t.Context()).Attributes["addresses"].(schema.ListAttribute).Validators {
		v.ValidateList(t.Context(), validator.ListRequest{ConfigValue: invalid}, &resp)
	}

	want := "Unable to Validate " + anycastAddressKind().Title
	if got := resp.Diagnostics; len(got) != 1 || got[0].Summary() != want {
		t.Errorf("diagnostics = %v, want %q", got, want)
	}
}

func TestInvalidRouterIDNamesItsResource(t *testing.T) {
	t.Parallel()
	invalid := types.MapValueMust(types.StringType, map[string]attr.Value{"d1": types.StringValue("one")})

	var resp validator.MapResponse
	for _, v := range bgpPeerSchema(t.Context()).Attributes["router_ids"].(schema.MapAttribute).Validators {
		v.ValidateMap(t.Context(), validator.MapRequest{ConfigValue: invalid}, &resp)
	}

	want := "Unable to Validate " + bgpPeerKind().Title
	if got := resp.Diagnostics; len(got) != 1 || got[0].Summary() != want {
		t.Errorf("diagnostics = %v, want %q", got, want)
	}
}
