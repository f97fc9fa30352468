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
			"interval": attribute.Duration(check.Interval, "Interval between checks of a server, measured from start to "+
				"start: `10ms` to `24h`."),
			"retry_interval": attribute.OptionalDuration("Time from the end of a failed check to the next check, until " +
				"the server passes or has failed `fall` times: `10ms` to `24h`. A short one removes a dead server sooner " +
				"without checking healthy servers more often. If unset, `interval` applies."),
			"timeout": checkTimeoutAttribute(check.Timeout),
			"rise":    attribute.Int(check.Rise, "Number of consecutive successes before a server is marked up, 1 to 255."),
			"fall":    attribute.Int(check.Fall, "Number of consecutive failures before a server is marked down, 1 to 255."),
			"only_when_active": attribute.Bool(false, "Whether to run checks only on the director that is active for the "+
				"VIP, which reduces the load on real servers. On other directors, a real server keeps its last known "+
				"state, or counts as up if it was never checked. An address that belongs to no `lvs_vrrp_instance` "+
				"always counts as active."),
			"flap_damping": attribute.Bool(false, "Whether to keep a flapping server out of service for longer. After it "+
				"has gone down 3 times in an hour, each further time doubles the consecutive successes required to bring "+
				"it back, up to 32 times `rise`."),
			"require_vip": attribute.Bool(false, "Whether a server must also respond on the VIP, reached by direct "+
				"routing or through the tunnel as clients reach it. Without it, a server that has lost the VIP passes "+
				"the check and drops its share of connections. Not supported with `nat` or on a service by firewall "+
				"mark. See [Checking the VIP](../guides/health-checks.md#checking-the-vip)."),
			"source": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Source IP address or outgoing network interface for all check types except " +
					"`script`. The same value applies to every director, so checks fail on a director that does not have " +
					"the address. If unset, the routing table decides.",
			},
			"firewall_mark": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "Firewall mark to set on the packets of all check types except `script`, for use in " +
					"firewall and routing rules (`ip rule add fwmark …`): 1 to 4294967295. If unset, packets are not " +
					"marked.",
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
