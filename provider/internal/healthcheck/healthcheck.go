// Package healthcheck implements the health_check attribute of virtual and real servers. Each kind of check has a file and
// an entry in probes.
package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var healthCheckType = attribute.NestedType(func() schema.Attribute { return Attribute("") })

// Attribute returns the schema of health_check.
func Attribute(description string) schema.Attribute {
	check := spec.DefaultHealthCheck()
	a := schema.SingleNestedAttribute{
		Optional:            true,
		MarkdownDescription: description,
		Attributes: map[string]schema.Attribute{
			"interval": attribute.Duration(check.Interval, "Time between two checks of a server, from start to start: "+
				"`10ms` to `24h`."),
			"retry_interval": attribute.OptionalDuration("Time from the end of a failed check to the next check, " +
				"until the server passes or has failed `fall` times: `10ms` to `24h`. A short one removes a dead " +
				"server sooner without checking healthy servers more often. If omitted, `interval` applies."),
			"timeout": checkTimeoutAttribute(check.Timeout),
			"rise":    attribute.Int(check.Rise, "Passes in a row that bring a server in: 1 to 255."),
			"fall":    attribute.Int(check.Fall, "Failures in a row that take a server out: 1 to 255."),
			"only_when_active": attribute.Bool(false, "Whether checks run only on the director where the virtual "+
				"server's address is active, to spare the real servers. Elsewhere a real server stays what it last "+
				"was there, and one that was never checked counts as up. An address that belongs to no "+
				"`lvs_vrrp_instance` is always active."),
			"flap_damping": attribute.Bool(false, "Whether a server that fails again and again stays out for longer: "+
				"each time more than 3 in an hour doubles the passes in a row that bring it in, up to 32 "+
				"times `rise`."),
			"require_vip": attribute.Bool(false, "Whether a server must also respond on the VIP, reached by direct "+
				"routing or through the tunnel as clients reach it. Without it, a server that has lost the VIP passes "+
				"the check and drops its share of connections. Not supported with `nat` or on a service by firewall "+
				"mark. See [Checking the VIP](../guides/health-checks.md#checking-the-vip)."),
			"source": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "IP address that the packets of all kinds but `script` come from, or network " +
					"interface that they leave by. It is the same on every director: an address that only one has " +
					"fails on the others. Left out, the directors' routes decide.",
			},
			"firewall_mark": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "Mark that the packets of all kinds but `script` bear, for the directors' " +
					"firewall and routing rules (`ip rule add fwmark …`): 1 to 4294967295. Left out, they have none.",
			},
		},
	}
	for name, p := range probes {
		a.Attributes[name] = p.schema()
	}
	return a
}

// Spec reads the attribute; nil if it is null or unknown. config is the same attribute in the configuration,
// which has the write-only values. It may be null if no secret is needed.
func Spec(o, config types.Object) *spec.HealthCheck {
	if o.IsNull() || o.IsUnknown() {
		return nil
	}
	v := spec.DefaultHealthCheck()
	v.Interval = attribute.DurationOr(attribute.Get[timetypes.GoDuration](o, "interval"), v.Interval, attribute.LongestInterval)
	v.Timeout = attribute.DurationOr(attribute.Get[timetypes.GoDuration](o, "timeout"), spec.DefaultCheckTimeout(v.Interval),
		attribute.ShortestTimeout)
	v.RetryInterval = attribute.DurationPointer(attribute.Get[timetypes.GoDuration](o, "retry_interval"), attribute.LongestInterval)
	v.Rise = attribute.IntOr(attribute.Get[types.Int64](o, "rise"), v.Rise)
	v.Fall = attribute.IntOr(attribute.Get[types.Int64](o, "fall"), v.Fall)
	v.OnlyWhenActive = attribute.BoolOr(attribute.Get[types.Bool](o, "only_when_active"), false)
	v.FlapDamping = attribute.BoolOr(attribute.Get[types.Bool](o, "flap_damping"), false)
	v.RequireVIP = attribute.BoolOr(attribute.Get[types.Bool](o, "require_vip"), false)
	v.Source = attribute.Get[types.String](o, "source").ValueString()
	v.FirewallMark = int64(attribute.IntOr(attribute.Get[types.Int64](o, "firewall_mark"), 0))
	for name, p := range probes {
		// An unknown probe counts as present: it may be the one that makes the check valid.
		if given := attribute.Get[types.Object](o, name); !given.IsNull() {
			p.toSpec(&v, given, attribute.Get[types.Object](config, name))
		}
	}
	return &v
}

// Value returns the attribute. A value that can be written in several ways keeps the form that it has in
// prior.
func Value(v *spec.HealthCheck, prior types.Object) types.Object {
	if v == nil {
		return types.ObjectNull(healthCheckType().AttrTypes)
	}
	all := map[string]attr.Value{
		"interval":         attribute.DurationValue(v.Interval),
		"retry_interval":   attribute.DurationPointerValue(v.RetryInterval),
		"timeout":          attribute.DurationValue(v.Timeout),
		"rise":             types.Int64Value(int64(v.Rise)),
		"fall":             types.Int64Value(int64(v.Fall)),
		"only_when_active": types.BoolValue(v.OnlyWhenActive), "flap_damping": types.BoolValue(v.FlapDamping),
		"require_vip":   types.BoolValue(v.RequireVIP),
		"source":        attribute.StringValue(v.Source, prior, "source"),
		"firewall_mark": attribute.IntValue(int(v.FirewallMark), attribute.Get[types.Int64](prior, "firewall_mark")),
	}
	for name, p := range probes {
		all[name] = p.fromSpec(v, attribute.Get[types.Object](prior, name))
	}
	return types.ObjectValueMust(healthCheckType().AttrTypes, all)
}
