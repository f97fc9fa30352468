// Package notify implements the notify attribute: the programs and webhooks that receive the events of an object.
package notify

import (
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/setdefault"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// hook converts the values. Only the descriptions in its schema differ between resources.
var hook = hookObject(nil, "")

func hookObject(states []string, style string) *attribute.Object[spec.Hook] {
	return attribute.NewObject(spec.DefaultHook, func(v *spec.Hook) attribute.Fields {
		return attribute.Fields{
			"command": attribute.StringListField(&v.Command, "Absolute path of a program on the directors, followed by its arguments. "+
				"Like a check script, it runs without a shell, must be in the agent's `scripts.directory` or listed in `agent.hcl`, and "+
				"must be writable only by its owner.").
				IfUnknown(func() { v.Command = []string{placeholderProgram} }),
			"commands": commandsField(),
			"style":    attribute.StringField(&v.Style, style),
			"webhook": attribute.BindWithConfig(&v.Webhook, webhookObject.Single("Webhook endpoint that receives notifications as POST "+
				"requests. Conflicts with `command` and `commands`."), webhookObject.ReadPresent, webhookObject.Value),
			"states": attribute.Bind(&v.States, schema.SetAttribute{
				ElementType: types.StringType,
				Optional:    true,
				Computed:    true,
				Default:     setdefault.StaticValue(attribute.StringSetValue(nil)),
				MarkdownDescription: "States that trigger the hook: any of " + attribute.CodeList(states) + ". If unset " +
					"or empty, every state change triggers it.",
			}, attribute.Unary(attribute.StringSet), attribute.Unary(attribute.StringSetValue)),
			"timeout": attribute.DurationField(&v.Timeout, "Time after which the program and its child processes are killed, or the "+
				"webhook request fails: `100ms` to `5m`."),
			"retry": attribute.OptionalBoolField(&v.Retry, "Whether to run `command` again after a failure, until it succeeds or "+
				"the state changes. Use it for a hook that clients depend on, such as one that moves a cloud address: status "+
				"reports the VIPs as not served until it has succeeded. Not for virtual servers. Defaults to `false`."),
			"repeat": attribute.OptionalDurationField(&v.Repeat, "Time after each run of `command` at which it runs again, while the "+
				"state lasts: `1s` to `24h`. Not for virtual servers. If unset, it is not repeated."),
			"secret": secretObject.Field(&v.Secret, "Credential that `command` receives in the environment variable `LVS_SECRET`."),
		}
	})
}

var secretObject = attribute.NewObject(nil, func(v *spec.ProgramSecret) attribute.Fields {
	return attribute.Fields{}.WithSecret("value_wo", &v.Value, &v.ValueVersion, "Text of the credential, up to 16 KiB.")
})

var webhookObject = attribute.NewObject(nil, func(v *spec.Webhook) attribute.Fields {
	return attribute.Fields{
		"url": attribute.OptionalStringField(&v.URL, "`http` or `https` URL of the endpoint. It appears in the plan and the "+
			"state, so use `url_wo` if it contains a credential. Exactly one of `url` and `url_wo` is required."),
		"ca_cert_pem": attribute.OptionalStringField(&v.CACertPEM, "PEM-encoded CA certificates for verifying the server's "+
			"certificate. Defaults to the director's system trust store."),
	}.WithSecret("secret_wo", &v.Secret, &v.SecretVersion, "Key for signing notifications according to [Standard "+
		"Webhooks](https://www.standardwebhooks.com): at least 24 bytes of text, or `whsec_` followed by base64.").
		WithVersionedSecret("url_wo", attribute.SecretField(&v.SecretURL, attribute.Secret("URL of an endpoint that contains "+
			"a credential, instead of `url`.", "url_wo_version")), &v.SecretURLVersion)
})

// Attribute returns the schema of the hooks that are invoked when an object changes between these states.
func Attribute(of string, states []string, style string) schema.Attribute {
	return hookObject(states, style).Map("Hooks that each director invokes on every state change of " + of + ", keyed by a name " +
		"of your choice. Each hook is a `command` or a `webhook`. Notifications are delivered in order and at least once. See " +
		"[Hooks](../guides/hooks.md).")
}

// Spec returns the hooks of a director. config is the same attribute in the configuration, which has the secrets.
func Spec(value, config types.Map, director string) map[string]spec.Hook {
	hooks := hook.ReadMap(value, config)
	for name, v := range hooks {
		if command := commandOf(value, name); command.HasEntry(director) {
			v.Command = command.On(director)
			hooks[name] = v
		}
	}
	return hooks
}

// Value returns the attribute. Without hooks it is null, or an empty map if prior is one.
func Value(hooks map[string]spec.Hook, prior types.Map) types.Map { return hook.MapValue(hooks, prior) }

// ConfigPointer returns where a field of a director's hook appears in the configuration. Other pointers stay as they are.
func ConfigPointer(notify types.Map, director, pointer string) string {
	return Commands(notify).ConfigPointer(director, webhookPointer(pointer))
}

// webhookPointer returns where the secret of a hook appears in the configuration. Other pointers stay as they are.
func webhookPointer(pointer string) string {
	if strings.HasPrefix(pointer, "/notify/") && strings.HasSuffix(pointer, "/webhook/secret") {
		return pointer + "_wo"
	}
	return pointer
}
