package healthcheck

import (
	"maps"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/listdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var httpCheckType = attribute.NestedType(httpCheckAttribute)

var httpRequestType = attribute.ObjectType(httpRequestAttributes)

var basicAuthType = attribute.NestedType(basicAuthAttribute)

func httpCheckAttribute() schema.Attribute {
	d := spec.DefaultHTTPCheck()
	all := map[string]schema.Attribute{
		"address": probeAddressAttribute(),
		"port":    probePortAttribute(),
		"version": attribute.String(string(d.Version), "HTTP version: "+attribute.CodeList(spec.HTTPVersions())+". "+
			"Without TLS, `2` uses HTTP/2 with prior knowledge (h2c)."),
		"tls": tlsCheckAttribute("Enables HTTPS. `tls = {}` verifies the server's certificate. If unset, requests are " +
			"unencrypted."),
		"basic_auth": basicAuthAttribute(),
		"follow_redirects": attribute.Bool(false, "Whether to follow up to 10 redirects. Every request goes to the "+
			"server being checked, whichever host the redirect names. A redirect to a different scheme fails the check. "+
			"If `false`, the redirect itself is evaluated as the response."),
		"additional_requests": schema.ListNestedAttribute{
			Optional: true,
			MarkdownDescription: "Up to 16 more requests to send after the first, in order and each on its own " +
				"connection. All must pass within `timeout` in every check.",
			NestedObject: schema.NestedAttributeObject{Attributes: httpRequestAttributes()},
		},
	}
	maps.Copy(all, httpRequestAttributes())
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "HTTP check. Passes if the response has the expected status and body. The body is limited " +
			"to 1 MiB. `http = {}` requests `/`.",
		Attributes: all,
	}
}

func basicAuthAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional:            true,
		MarkdownDescription: "HTTP basic authentication. Without `tls`, the credentials are sent in cleartext.",
		Attributes: map[string]schema.Attribute{
			"username": schema.StringAttribute{Required: true, MarkdownDescription: "User name."},
			"password_wo": attribute.Secret("Password of the user. Basic authentication requires "+
				"one.", "password_wo_version"),
			"password_wo_version": attribute.SecretVersion("password_wo"),
		},
	}
}

func httpRequestAttributes() map[string]schema.Attribute {
	d := spec.DefaultHTTPRequest()
	return map[string]schema.Attribute{
		"method": attribute.String(d.Method, "Request method: "+attribute.CodeList(spec.HTTPMethods())+"."),
		"path":   attribute.String(d.Path, "Request path and query string, at most 8 KiB."),
		"host": schema.StringAttribute{
			Optional:            true,
			MarkdownDescription: "`Host` header, with an optional port. Defaults to the destination address and port.",
		},
		"headers": schema.MapAttribute{
			ElementType: types.StringType,
			Optional:    true,
			MarkdownDescription: "Additional request headers, at most 8 KiB each. They appear in the plan, the state and " +
				"API responses, so do not include secrets.",
		},
		"body": schema.StringAttribute{
			Optional:            true,
			MarkdownDescription: "Request body for `POST` and `PUT`, at most 64 KiB.",
		},
		"expected_status": schema.ListAttribute{
			ElementType:   types.StringType,
			Optional:      true,
			Computed:      true,
			Default:       listdefault.StaticValue(statusRanges(d.ExpectedStatus)),
			PlanModifiers: []planmodifier.List{useStateForEqualStatusRange()},
			MarkdownDescription: "Accepted status codes or ranges, such as `204` or `200-299`, from 100 to 599. Defaults " +
				"to `[\"200-299\"]`.",
		},
		"expected_body": schema.StringAttribute{
			Optional:            true,
			MarkdownDescription: "Text that the response body must contain, at most 4 KiB.",
		},
		"expected_match": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "Regular expression ([RE2](https://github.com/google/re2/wiki/Syntax)) that must match " +
				"somewhere in the response body, at most 512 bytes.",
		},
		"unexpected_match": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "Regular expression ([RE2](https://github.com/google/re2/wiki/Syntax)) that must not " +
				"match anywhere in the response body, at most 512 bytes.",
		},
		"expected_digest": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "MD5 or SHA-256 digest of the response body, as 32 or 64 hexadecimal digits. If " +
				"nothing else is expected of the body, it may exceed 1 MiB.",
		},
		"expected_json": schema.MapAttribute{
			ElementType: types.StringType,
			Optional:    true,
			MarkdownDescription: "Up to 32 values that the JSON response body must contain, by JSON pointer ([RFC " +
				"6901](https://www.rfc-editor.org/rfc/rfc6901)), such as `{ \"/status\" = \"up\", \"/checks/0/ok\" = " +
				"\"true\" }`. Strings are compared by value. Numbers, `true`, `false` and `null` are compared as written " +
				"in the response.",
		},
	}
}

// statusRange parses "204" or "200-299".
func statusRange(text string) (spec.StatusRange, error) {
	var r spec.StatusRange
	err := r.UnmarshalText([]byte(text))
	return r, err
}

func statusRanges(all []spec.StatusRange) types.List {
	ranges := make([]attr.Value, len(all))
	for i, r := range all {
		ranges[i] = types.StringValue(r.String())
	}
	return types.ListValueMust(types.StringType, ranges)
}

// httpCheckSpec reads the attribute. config is the same attribute in the configuration, which has the write-only
// values.
func httpCheckSpec(o, config types.Object) *spec.HTTPCheck {
	v := spec.DefaultHTTPCheck()
	v.Address = attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "address"))
	v.Port = attribute.IntPointer(attribute.Get[types.Int64](o, "port"))
	v.Version = attribute.StringOr(attribute.Get[types.String](o, "version"), v.Version)
	v.TLS = tlsCheckSpec(attribute.Get[types.Object](o, "tls"), attribute.Get[types.Object](config, "tls"))
	v.BasicAuth = basicAuthSpec(attribute.Get[types.Object](o, "basic_auth"), attribute.Get[types.Object](config, "basic_auth"))
	v.FollowRedirects = attribute.BoolOr(attribute.Get[types.Bool](o, "follow_redirects"), v.FollowRedirects)
	v.HTTPRequest = httpRequestSpec(o)
	for _, element := range attribute.Get[types.List](o, "additional_requests").Elements() {
		request, _ := element.(types.Object)
		v.AdditionalRequests = append(v.AdditionalRequests,
			spec.AdditionalRequest{HTTPRequest: httpRequestSpec(request)})
	}
	return &v
}

func httpRequestSpec(o types.Object) spec.HTTPRequest {
	v := spec.DefaultHTTPRequest()
	v.Method = attribute.StringOr(attribute.Get[types.String](o, "method"), v.Method)
	v.Path = attribute.StringOr(attribute.Get[types.String](o, "path"), v.Path)
	v.Host = attribute.Get[types.String](o, "host").ValueString()
	v.Headers = attribute.StringMap(attribute.Get[types.Map](o, "headers"))
	v.Body = attribute.Get[types.String](o, "body").ValueString()
	if expected := attribute.Get[types.List](o, "expected_status"); !expected.IsNull() && !expected.IsUnknown() {
		v.ExpectedStatus = nil
		for _, element := range expected.Elements() {
			r, err := statusRange(attribute.StringOf(element))
			if err != nil {
				r = spec.StatusRange{} // validation reports the empty range at this element
			}
			v.ExpectedStatus = append(v.ExpectedStatus, r)
		}
	}
	v.ExpectedBody = attribute.Get[types.String](o, "expected_body").ValueString()
	v.ExpectedMatch = attribute.Get[types.String](o, "expected_match").ValueString()
	v.UnexpectedMatch = attribute.Get[types.String](o, "unexpected_match").ValueString()
	v.ExpectedDigest = attribute.StringOr[spec.Digest](attribute.Get[types.String](o, "expected_digest"), "")
	v.ExpectedJSON = attribute.StringMap(attribute.Get[types.Map](o, "expected_json"))
	return v
}

func httpCheckValue(v spec.HTTPCheck, prior types.Object) types.Object {
	requests := types.ListNull(httpRequestType())
	had := attribute.Get[types.List](prior, "additional_requests")
	if len(v.AdditionalRequests) > 0 || !had.IsNull() {
		elements := make([]attr.Value, len(v.AdditionalRequests))
		for i, request := range v.AdditionalRequests {
			var former types.Object
			if i < len(had.Elements()) {
				former, _ = had.Elements()[i].(types.Object)
			}
			elements[i] = types.ObjectValueMust(httpRequestType().AttrTypes,
				httpRequestValues(request.HTTPRequest, former))
		}
		requests = types.ListValueMust(httpRequestType(), elements)
	}
	all := map[string]attr.Value{
		"address": attribute.AddressOrNull(v.Address), "port": attribute.IntPointerValue(v.Port),
		"version":          types.StringValue(string(v.Version)),
		"tls":              tlsCheckValue(v.TLS, attribute.Get[types.Object](prior, "tls")),
		"basic_auth":       basicAuthValue(v.BasicAuth, attribute.Get[types.Object](prior, "basic_auth")),
		"follow_redirects": types.BoolValue(v.FollowRedirects), "additional_requests": requests,
	}
	maps.Copy(all, httpRequestValues(v.HTTPRequest, prior))
	return types.ObjectValueMust(httpCheckType().AttrTypes, all)
}

func httpRequestValues(v spec.HTTPRequest, prior types.Object) map[string]attr.Value {
	expected := statusRanges(v.ExpectedStatus)
	if had := attribute.Get[types.List](prior, "expected_status"); useStateForEqualStatusRange().EqualLists(had, expected) {
		expected = had
	}
	return map[string]attr.Value{
		"method": types.StringValue(v.Method), "path": types.StringValue(v.Path),
		"host": attribute.StringValue(v.Host, prior, "host"), "headers": attribute.StringMapValue(v.Headers, prior, "headers"),
		"body":             attribute.StringValue(v.Body, prior, "body"),
		"expected_status":  expected,
		"expected_body":    attribute.StringValue(v.ExpectedBody, prior, "expected_body"),
		"expected_match":   attribute.StringValue(v.ExpectedMatch, prior, "expected_match"),
		"unexpected_match": attribute.StringValue(v.UnexpectedMatch, prior, "unexpected_match"),
		"expected_digest":  attribute.StringValue(v.ExpectedDigest, prior, "expected_digest"),
		"expected_json":    attribute.StringMapValue(v.ExpectedJSON, prior, "expected_json"),
	}
}

// basicAuthSpec reads the attribute; nil if it is null.
func basicAuthSpec(o, config types.Object) *spec.BasicAuth {
	if o.IsNull() {
		return nil
	}
	return &spec.BasicAuth{
		Username:        attribute.Get[types.String](o, "username").ValueString(),
		Password:        attribute.StringOr[spec.Secret](attribute.Get[types.String](config, "password_wo"), ""),
		PasswordVersion: attribute.IntOr(attribute.Get[types.Int64](o, "password_wo_version"), 0),
	}
}

func basicAuthValue(v *spec.BasicAuth, prior types.Object) types.Object {
	if v == nil {
		return types.ObjectNull(basicAuthType().AttrTypes)
	}
	return types.ObjectValueMust(basicAuthType().AttrTypes, map[string]attr.Value{
		"username": types.StringValue(v.Username), "password_wo": types.StringNull(),
		"password_wo_version": attribute.IntValue(v.PasswordVersion, attribute.Get[types.Int64](prior, "password_wo_version")),
	})
}

func useStateForEqualStatusRange() attribute.UseStateIfEqual {
	return attribute.UseStateIfEqual{Equal: func(a, b string) bool { return attribute.EqualParsed(statusRange, a, b) }}
}
