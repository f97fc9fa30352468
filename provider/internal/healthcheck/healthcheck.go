// Package healthcheck implements the health_check attribute of virtual and real servers. Each kind of check has a file and
// an entry in probeFields.
package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// Object converts the attribute health_check of one resource.
type Object struct {
	object *attribute.Object[spec.HealthCheck]
}

const requireVIPDescription = "Whether a server must also respond on the VIP, reached by direct routing or through the tunnel as " +
	"clients reach it. A server that has lost the VIP otherwise passes the check and drops its share of connections. Not supported " +
	"with `nat` or on a service by firewall mark. See [Derived probes](../guides/health-checks.md#derived-probes)."

// The attribute differs only in the default of require_vip, because a real server does not know whether its service is recommended.
var (
	OfService = newObject(attribute.DerivedBool(false, requireVIPDescription+" If unset, `recommended` derives a more lenient probe."))
	OfServer  = newObject(attribute.Bool(false, requireVIPDescription))
)

func newObject(requireVIP schema.Attribute) Object {
	return Object{attribute.NewObject(spec.DefaultHealthCheck, func(v *spec.HealthCheck) attribute.Fields { return fields(v, requireVIP) })}
}

func fields(v *spec.HealthCheck, requireVIP schema.Attribute) attribute.Fields {
	return attribute.Fields{
		"interval": attribute.Bind(&v.Interval, attribute.Duration(v.Interval, "Interval between checks of a server, measured from "+
			"start to start: `10ms` to `24h`."), readInterval, attribute.Unary(attribute.DurationValue)),
		"retry_interval": attribute.Bind(&v.RetryInterval, attribute.OptionalDuration("Time from the end of a failed check to the "+
			"next check, until the server passes or has failed `fall` times: `10ms` to `24h`. A short one removes a dead server "+
			"sooner without checking healthy servers more often. If unset, `interval` applies."),
			readRetryInterval, attribute.Unary(attribute.DurationPointerValue)),
		"timeout": attribute.Bind(&v.Timeout, checkTimeoutAttribute(v.Timeout), readTimeout, attribute.Unary(attribute.DurationValue)),
		"rise":    attribute.IntField(&v.Rise, "Number of consecutive successes before a server is marked up, 1 to 255."),
		"fall":    attribute.IntField(&v.Fall, "Number of consecutive failures before a server is marked down, 1 to 255."),
		"only_when_active": attribute.BoolField(&v.OnlyWhenActive, "Whether to run checks only on the director that is active for "+
			"the VIP, which reduces the load on real servers. On other directors, a real server keeps its last known state, or "+
			"counts as up if it was never checked. An address that belongs to no `lvs_vrrp_instance` always counts as active."),
		"flap_damping": attribute.BoolField(&v.FlapDamping, "Whether to keep a flapping server out of service for longer. After it "+
			"has gone down 3 times in an hour, each further time doubles the consecutive successes required to bring it back, up to "+
			"32 times `rise`."),
		"require_vip": attribute.Bind(&v.RequireVIP, requireVIP, attribute.Unary(types.Bool.ValueBoolPointer),
			attribute.Unary(types.BoolPointerValue)),
		"source": attribute.OptionalStringField(&v.Source, "Source IP address or outgoing network interface for all check types "+
			"except `script`. The same value applies to every director, so checks fail on a director that does not have the "+
			"address. If unset, the routing table decides."),
		"firewall_mark": attribute.Bind(&v.FirewallMark, schema.Int64Attribute{
			Optional: true,
			MarkdownDescription: "Firewall mark to set on the packets of all check types except `script`, for use in " +
				"firewall and routing rules (`ip rule add fwmark …`): 1 to 4294967295. If unset, packets are not " +
				"marked.",
		}, attribute.Unary(types.Int64.ValueInt64), attribute.IntValue),
		"script": scriptCheck.Field(&v.Script, scriptDescription),
	}.With(probeFields(&v.Probes))
}

func readInterval(v timetypes.GoDuration, fallback spec.Duration) spec.Duration {
	return attribute.DurationOr(v, fallback, attribute.LongestInterval)
}

func readRetryInterval(v timetypes.GoDuration, _ *spec.Duration) *spec.Duration {
	return attribute.DurationPointer(v, attribute.LongestInterval)
}

func readTimeout(v timetypes.GoDuration, fallback spec.Duration) spec.Duration {
	return attribute.DurationOr(v, fallback, attribute.ShortestTimeout)
}

// Attribute returns the schema of health_check.
func (h Object) Attribute(description string) schema.Attribute { return h.object.Single(description) }

// Spec reads the attribute; nil if it is null or unknown. config is the same attribute in the configuration,
// which has the write-only values. It may be null if no secret is needed. derives means that the directors derive what it omits.
func (h Object) Spec(o, config types.Object, derives bool) *spec.HealthCheck {
	if attribute.IsNullOrUnknown(o) {
		return nil
	}
	v := h.object.ReadPresent(o, config)
	if !derives {
		v.FillDefaults()
	}
	if attribute.Get[timetypes.GoDuration](o, "timeout").IsNull() {
		v.Timeout = spec.DefaultCheckTimeout(v.Interval)
	}
	return v
}

// Value returns the attribute. A value that can be written in several ways keeps the form that it has in
// prior.
func (h Object) Value(v *spec.HealthCheck, prior types.Object, derives bool) types.Object {
	if v != nil && !derives {
		explicit := *v
		explicit.RequireVIP = new(v.RequiresVIP())
		v = &explicit
	}
	return h.object.Value(v, prior)
}
