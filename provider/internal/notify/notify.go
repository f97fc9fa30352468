// Package notify implements the notify attribute: the programs and webhooks that receive the events of an object.
package notify

import (
	"cmp"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/setdefault"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var hookType = attribute.NestedType(func() schema.Attribute { return Attribute("", nil, "") })

var webhookType = attribute.NestedType(webhookAttribute)

// Attribute is the hooks that are told when an object changes between these states.
func Attribute(of string, states []string, style string) schema.Attribute {
	d := spec.DefaultHook()
	return schema.MapNestedAttribute{
		Optional: true,
		MarkdownDescription: "Hooks that each director invokes on every state change of " + of + ", keyed by a name of " +
			"your choice. Each hook is a `command` or a `webhook`. Notifications are delivered in order and at least " +
			"once. See [Hooks](../guides/hooks.md).",
		NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
			"command": schema.ListAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Absolute path of a program on the directors, followed by its arguments. Like a " +
					"check script, it runs without a shell, must be in the agent's `scripts.directory` or listed in " +
					"`agent.hcl`, and must be writable only by its owner.",
			},
			"style":   attribute.String(string(d.Style), style),
			"webhook": webhookAttribute(),
			"states": schema.SetAttribute{
				ElementType: types.StringType,
				Optional:    true,
				Computed:    true,
				Default:     setdefault.StaticValue(attribute.StringSetValue(nil)),
				MarkdownDescription: "States that trigger the hook: any of " + attribute.CodeList(states) + ". If unset " +
					"or empty, every state change triggers it.",
			},
			"timeout": attribute.Duration(d.Timeout, "Time after which the program and its child processes are killed, "+
				"or the webhook request fails: `100ms` to `5m`."),
			"retry": attribute.OptionalBool("Whether to run `command` again after a failure, until it succeeds or the state " +
				"changes. The VIPs count as served only once it has succeeded. Not for virtual servers. Defaults to `false`."),
			"repeat": attribute.OptionalDuration("Time after each run of `command` at which it runs again, while the state " +
				"lasts: `1s` to `24h`. Not for virtual servers. If unset, it is not repeated."),
			"secret": secretAttribute(),
		}},
	}
}

var secretType = attribute.NestedType(secretAttribute)

func secretAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional:            true,
		MarkdownDescription: "Credential that `command` receives in the environment variable `LVS_SECRET`.",
		Attributes: map[string]schema.Attribute{
			"value_wo":         attribute.Secret("Text of the credential, up to 16 KiB.", "value_wo_version"),
			"value_wo_version": attribute.SecretVersion("value_wo"),
		},
	}
}

func webhookAttribute() schema.Attribute {
	attributes := map[string]schema.Attribute{
		"url": schema.StringAttribute{
			Required: true,
			MarkdownDescription: "`http` or `https` URL of the endpoint. It appears in the state and in API responses, " +
				"so do not include secrets.",
		},
		"secret_wo": attribute.Secret("Key for signing notifications according to [Standard "+
			"Webhooks](https://www.standardwebhooks.com): at least 24 bytes of text, or `whsec_` followed by base64.",
			"secret_wo_version"),
		"secret_wo_version": attribute.SecretVersion("secret_wo"),
		"ca_cert_pem": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "PEM-encoded CA certificates for verifying the server's certificate. Defaults to the " +
				"director's system trust store.",
		},
	}
	attribute.AddFormerSecret(attributes, "secret")
	return schema.SingleNestedAttribute{
		Optional:            true,
		MarkdownDescription: "Webhook endpoint that receives notifications as POST requests. Conflicts with `command`.",
		Attributes:          attributes,
	}
}

// Spec reads the attribute. secrets are those of the configuration, by the hook's name.
func Spec(of types.Map, secrets map[string]spec.Secret) map[string]spec.Hook {
	var all map[string]spec.Hook
	for name := range of.Elements() {
		if all == nil {
			all = map[string]spec.Hook{}
		}
		o := attribute.Entry(of, name)
		v := spec.DefaultHook()
		command := attribute.Get[types.List](o, "command")
		v.Command = attribute.StringList(command)
		if command.IsUnknown() {
			v.Command = []string{"/"} // any valid command will do until it is known
		}
		v.Style = attribute.StringOr(attribute.Get[types.String](o, "style"), v.Style)
		v.Webhook = webhookSpec(attribute.Get[types.Object](o, "webhook"), secrets[name])
		v.States = attribute.StringSet(attribute.Get[types.Set](o, "states"))
		v.Timeout = attribute.DurationOr(attribute.Get[timetypes.GoDuration](o, "timeout"), v.Timeout, v.Timeout)
		v.Retry = attribute.BoolOr(attribute.Get[types.Bool](o, "retry"), false)
		v.Repeat = attribute.DurationOr(attribute.Get[timetypes.GoDuration](o, "repeat"), 0, 0)
		if secret := attribute.Get[types.Object](o, "secret"); !secret.IsNull() {
			v.Secret = &spec.ProgramSecret{Value: secrets[name], ValueVersion: attribute.IntOr(attribute.Get[types.Int64](secret, "value_wo_version"), 0)}
		}
		all[name] = v
	}
	return all
}

// webhookSpec reads the attribute; nil if it is null. An unknown webhook counts as present.
func webhookSpec(o types.Object, secret spec.Secret) *spec.Webhook {
	if o.IsNull() {
		return nil
	}
	return &spec.Webhook{
		URL:    attribute.Get[types.String](o, "url").ValueString(),
		Secret: secret,
		SecretVersion: attribute.ReadSecretVersion(attribute.Get[types.Int64](o, "secret_wo_version"),
			attribute.Get[types.Int64](o, "secret_version")),
		CACertPEM: attribute.Get[types.String](o, "ca_cert_pem").ValueString(),
	}
}

// Secrets returns the secrets in a configuration's hooks, by the hook's name.
func Secrets(of types.Map) map[string]spec.Secret {
	all := map[string]spec.Secret{}
	for name := range of.Elements() {
		hook := attribute.Entry(of, name)
		webhook, program := attribute.Get[types.Object](hook, "webhook"), attribute.Get[types.Object](hook, "secret")
		all[name] = spec.Secret(cmp.Or(attribute.Get[types.String](webhook, "secret_wo").ValueString(),
			attribute.Get[types.String](webhook, "secret").ValueString(), attribute.Get[types.String](program, "value_wo").ValueString()))
	}
	return all
}

// WebhookPointer returns where the secret of a hook stands in the configuration. Other pointers stay as they are.
func WebhookPointer(notify types.Map, pointer string) string {
	name, isHook := strings.CutPrefix(pointer, "/notify/")
	name, isSecret := strings.CutSuffix(name, "/webhook/secret")
	webhook := attribute.Get[types.Object](attribute.Entry(notify, name), "webhook")
	if isHook && isSecret && attribute.Get[types.String](webhook, "secret").IsNull() &&
		attribute.Get[types.Int64](webhook, "secret_version").IsNull() {
		return pointer + "_wo"
	}
	return pointer
}

// Value returns the attribute. Without hooks it is null, or an empty map if prior is one.
func Value(hooks map[string]spec.Hook, prior types.Map) types.Map {
	if len(hooks) == 0 && prior.IsNull() {
		return types.MapNull(hookType())
	}
	values := map[string]attr.Value{}
	for name, v := range hooks {
		old := attribute.Entry(prior, name)
		values[name] = types.ObjectValueMust(hookType().AttrTypes, map[string]attr.Value{
			"command": attribute.StringListValue(v.Command, attribute.Get[types.List](old, "command")),
			"style":   types.StringValue(string(v.Style)),
			"webhook": webhookValue(v.Webhook, attribute.Get[types.Object](old, "webhook")),
			"states":  attribute.StringSetValue(v.States),
			"timeout": attribute.DurationValue(v.Timeout),
			"retry":   attribute.TrueValue(v.Retry, old, "retry"),
			"repeat":  repeatValue(v.Repeat, attribute.Get[timetypes.GoDuration](old, "repeat")),
			"secret":  secretValue(v.Secret, attribute.Get[types.Object](old, "secret")),
		})
	}
	return types.MapValueMust(hookType(), values)
}

func webhookValue(v *spec.Webhook, prior types.Object) types.Object {
	if v == nil {
		return types.ObjectNull(webhookType().AttrTypes)
	}
	version, former := attribute.SecretVersionValues(v.SecretVersion, attribute.Get[types.Int64](prior, "secret_wo_version"),
		attribute.Get[types.Int64](prior, "secret_version"))
	return types.ObjectValueMust(webhookType().AttrTypes, map[string]attr.Value{
		"url":       types.StringValue(v.URL),
		"secret_wo": types.StringNull(), "secret_wo_version": version,
		"secret": types.StringNull(), "secret_version": former,
		"ca_cert_pem": attribute.StringValue(v.CACertPEM, prior, "ca_cert_pem"),
	})
}

// repeatValue keeps an explicit "0s".
func repeatValue(d spec.Duration, prior timetypes.GoDuration) timetypes.GoDuration {
	if d == 0 && attribute.DurationOr(prior, 1, 1) != 0 {
		return timetypes.NewGoDurationNull()
	}
	return attribute.DurationValue(d)
}

func secretValue(v *spec.ProgramSecret, prior types.Object) types.Object {
	if v == nil {
		return types.ObjectNull(secretType().AttrTypes)
	}
	return types.ObjectValueMust(secretType().AttrTypes, map[string]attr.Value{
		"value_wo": types.StringNull(), "value_wo_version": attribute.IntValue(v.ValueVersion, attribute.Get[types.Int64](prior, "value_wo_version")),
	})
}
