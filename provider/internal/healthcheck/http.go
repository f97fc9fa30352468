package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/listdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

const httpDescription = "HTTP check. Passes if the response has the expected status and body. The body is limited to 1 MiB. `http " +
	"= { port = 80 }` requests `/`, and accepts any 2xx status."

var httpCheck = attribute.NewObject(spec.DefaultHTTPCheck, func(v *spec.HTTPCheck) attribute.Fields {
	return attribute.Fields{
		"address": addressField(&v.Address),
		"port":    portField(&v.Port),
		"version": attribute.StringField(&v.Version, "HTTP version: "+attribute.CodeList(spec.HTTPVersions())+". Without TLS, `2` "+
			"uses HTTP/2 with prior knowledge (h2c)."),
		"tls": tlsCheck.Field(&v.TLS, "Enables HTTPS. `tls = {}` verifies the server's certificate. If unset, requests are "+
			"unencrypted."),
		"follow_redirects": attribute.BoolField(&v.FollowRedirects, "Whether to follow up to 10 redirects. Every request goes to "+
			"the server being checked, whichever host the redirect names. A redirect to a different scheme fails the check. If "+
			"`false`, the redirect itself is evaluated as the response."),
		"basic_auth": basicAuth.Field(&v.BasicAuth, "HTTP basic authentication. Without `tls`, the credentials are sent in "+
			"cleartext."),
		"additional_requests": attribute.Bind(&v.AdditionalRequests, additionalRequest.List("Up to 16 more requests to send after "+
			"the first, in order and each on its own connection. All must pass within `timeout` in every check."),
			attribute.Unary(additionalRequest.ReadList), additionalRequest.ListValue),
	}.With(requestFields(&v.HTTPRequest)).WithVersionedSecret("headers_wo", attribute.SecretHeadersField(&v.SecretHeaders,
		"Map of headers with credentials, such as `Authorization`, which every request of the check sends.", "headers_wo_version"),
		&v.SecretHeadersVersion)
})

var basicAuth = attribute.NewObject(nil, func(v *spec.BasicAuth) attribute.Fields {
	return attribute.Fields{
		"username": attribute.RequiredStringField(&v.Username, "User name."),
	}.WithSecret("password_wo", &v.Password, &v.PasswordVersion, "Password of the user. Basic authentication requires one.")
})

var additionalRequest = attribute.NewObject(
	func() spec.AdditionalRequest { return spec.AdditionalRequest{HTTPRequest: spec.DefaultHTTPRequest()} },
	func(v *spec.AdditionalRequest) attribute.Fields { return requestFields(&v.HTTPRequest) })

func requestFields(v *spec.HTTPRequest) attribute.Fields {
	return attribute.Fields{
		"method": attribute.StringField(&v.Method, "Request method: "+attribute.CodeList(spec.HTTPMethods())+"."),
		"path":   attribute.StringField(&v.Path, "Request path and query string, at most 8 KiB."),
		"host": attribute.OptionalStringField(&v.Host, "`Host` header, with an optional port. Defaults to the destination address "+
			"and port."),
		"headers": attribute.StringMapField(&v.Headers, "Additional request headers, at most 8 KiB each. They appear in the plan "+
			"and the state, so put credentials in `headers_wo`."),
		"body": attribute.OptionalStringField(&v.Body, "Request body for `POST` and `PUT`, at most 64 KiB."),
		"expected_status": attribute.Bind(&v.ExpectedStatus, schema.ListAttribute{
			ElementType:   types.StringType,
			Optional:      true,
			Computed:      true,
			Default:       listdefault.StaticValue(attribute.TextList(v.ExpectedStatus, types.StringValue)),
			PlanModifiers: []planmodifier.List{useStateForEqualStatusRange()},
			MarkdownDescription: "Accepted status codes or ranges, such as `204` or `200-299`, from 100 to 599. Defaults " +
				"to `[\"200-299\"]`.",
		}, readStatusRanges, statusRangesValue),
		"expected_body": attribute.OptionalStringField(&v.ExpectedBody, "Text that the response body must contain, at most 4 KiB."),
		"expected_match": attribute.OptionalStringField(&v.ExpectedMatch, "Regular expression "+
			"([RE2](https://github.com/google/re2/wiki/Syntax)) that must match somewhere in the response body, at most 512 bytes."),
		"unexpected_match": attribute.OptionalStringField(&v.UnexpectedMatch, "Regular expression "+
			"([RE2](https://github.com/google/re2/wiki/Syntax)) that must not match anywhere in the response body, at most 512 "+
			"bytes."),
		"expected_digest": attribute.OptionalStringField(&v.ExpectedDigest, "MD5 or SHA-256 digest of the response body, as 32 or "+
			"64 hexadecimal digits. If nothing else is expected of the body, it may exceed 1 MiB."),
		"expected_json": attribute.StringMapField(&v.ExpectedJSON, "Up to 32 values that the JSON response body must contain, by "+
			"JSON pointer ([RFC 6901](https://www.rfc-editor.org/rfc/rfc6901)), such as `{ \"/status\" = \"up\", \"/checks/0/ok\" = "+
			"\"true\" }`. Strings are compared by value. Numbers, `true`, `false` and `null` are compared as written in the "+
			"response."),
	}
}

func readStatusRanges(list types.List, fallback []spec.StatusRange) (all []spec.StatusRange) {
	if attribute.IsNullOrUnknown(list) {
		return fallback
	}
	for _, text := range attribute.StringList(list) {
		r, err := statusRange(text)
		if err != nil {
			r = spec.StatusRange{} // validation reports the empty range at this element
		}
		all = append(all, r)
	}
	return all
}

func statusRangesValue(all []spec.StatusRange, prior types.List) types.List {
	if list := attribute.TextList(all, types.StringValue); !useStateForEqualStatusRange().EqualLists(prior, list) {
		return list
	}
	return prior
}

// statusRange parses "204" or "200-299".
func statusRange(text string) (spec.StatusRange, error) {
	var r spec.StatusRange
	err := r.UnmarshalText([]byte(text))
	return r, err
}

func useStateForEqualStatusRange() attribute.UseStateIfEqual {
	return attribute.UseStateIfEqual{Equal: func(a, b string) bool { return attribute.EqualParsed(statusRange, a, b) }}
}
