package provider

import (
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var healthCheckType = nestedType(func() schema.Attribute { return healthCheckAttribute("") })

func healthCheckAttribute(description string) schema.Attribute {
	check := spec.DefaultHealthCheck()
	a := schema.SingleNestedAttribute{
		Optional:            true,
		MarkdownDescription: description,
		Attributes: map[string]schema.Attribute{
			"interval": durationAttribute(check.Interval, "Time between two checks of a server, from start to start: "+
				"`10ms` to `24h`."),
			"timeout": checkTimeoutAttribute(check.Timeout),
			"rise":    intAttribute(check.Rise, "Passes in a row that bring a server in: 1 to 255."),
			"fall":    intAttribute(check.Fall, "Failures in a row that take a server out: 1 to 255."),
			"only_when_active": boolAttribute(false, "Whether checks run only on the director where the virtual "+
				"server's address is active, to spare the real servers. Elsewhere a real server stays what it last "+
				"was there, and one that was never checked counts as up. An address that belongs to no "+
				"`lvs_vrrp_instance` is always active."),
			"flap_damping": boolAttribute(false, "Whether a server that fails again and again stays out for longer: "+
				"each time more than 3 in an hour doubles the passes in a row that bring it in, up to 32 "+
				"times `rise`."),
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

// checkTimeoutAttribute is the timeout of a health check. Its default is shorter than the interval, which leaves a
// pause between two checks.
func checkTimeoutAttribute(usual spec.Duration) schema.Attribute {
	return schema.StringAttribute{
		CustomType:    timetypes.GoDurationType{},
		Optional:      true,
		Computed:      true, // planned from the interval when omitted, so it is never unknown alone
		PlanModifiers: []planmodifier.String{checkTimeoutFromInterval{}, useStateForEqualDuration()},
		MarkdownDescription: "A check without an answer by then has failed: more than `0s`, less than `interval`. " +
			"The default is `" + usual.String() +
			"`, or half of `interval` where that is `1s` or less.",
	}
}

// healthCheckSpec reads the attribute; nil if it is null or unknown. config is the same attribute in the configuration,
// which has the write-only values. It may be null if no secret is needed.
func healthCheckSpec(o, config types.Object) *spec.HealthCheck {
	if o.IsNull() || o.IsUnknown() {
		return nil
	}
	v := spec.DefaultHealthCheck()
	v.Interval = durationOr(attribute[timetypes.GoDuration](o, "interval"), v.Interval, longestInterval)
	v.Timeout = durationOr(attribute[timetypes.GoDuration](o, "timeout"), spec.DefaultCheckTimeout(v.Interval),
		shortestTimeout)
	v.Rise = intOr(attribute[types.Int64](o, "rise"), v.Rise)
	v.Fall = intOr(attribute[types.Int64](o, "fall"), v.Fall)
	v.OnlyWhenActive = boolOr(attribute[types.Bool](o, "only_when_active"), false)
	v.FlapDamping = boolOr(attribute[types.Bool](o, "flap_damping"), false)
	v.Source = attribute[types.String](o, "source").ValueString()
	v.FirewallMark = int64(intOr(attribute[types.Int64](o, "firewall_mark"), 0))
	for name, p := range probes {
		// An unknown probe counts as present: it may be the one that makes the check valid.
		if given := attribute[types.Object](o, name); !given.IsNull() {
			p.toSpec(&v, given, attribute[types.Object](config, name))
		}
	}
	return &v
}

// healthCheckValue returns the attribute. A value that can be written in several ways keeps the form that it has in
// prior.
func healthCheckValue(v *spec.HealthCheck, prior types.Object) types.Object {
	if v == nil {
		return types.ObjectNull(healthCheckType().AttrTypes)
	}
	all := map[string]attr.Value{
		"interval":         durationValue(v.Interval),
		"timeout":          durationValue(v.Timeout),
		"rise":             types.Int64Value(int64(v.Rise)),
		"fall":             types.Int64Value(int64(v.Fall)),
		"only_when_active": types.BoolValue(v.OnlyWhenActive), "flap_damping": types.BoolValue(v.FlapDamping),
		"source":        stringValue(v.Source, prior, "source"),
		"firewall_mark": intValue(int(v.FirewallMark), attribute[types.Int64](prior, "firewall_mark")),
	}
	for name, p := range probes {
		all[name] = p.fromSpec(v, attribute[types.Object](prior, name))
	}
	return types.ObjectValueMust(healthCheckType().AttrTypes, all)
}

func scriptCheckAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "A check script passes: it exits with 0, or its process runs. The server's address and " +
			"port are in its environment.",
		Attributes: map[string]schema.Attribute{
			"name": schema.StringAttribute{Required: true, MarkdownDescription: "Name of the check script " +
				"(`lvs_check_script`)."},
			"dynamic_weight": boolAttribute(false, "Whether the script says the server's weight: an exit status of 2 "+
				"to 255 passes, too, and is the weight plus 2, as in keepalived's `misc_dynamic`. With 0 the server "+
				"has its own weight; 1 fails."),
		},
	}
}

var scriptCheckType = nestedType(scriptCheckAttribute)

func scriptCheckSpec(o, _ types.Object) *spec.ScriptCheck {
	return &spec.ScriptCheck{
		Name:          attribute[types.String](o, "name").ValueString(),
		DynamicWeight: boolOr(attribute[types.Bool](o, "dynamic_weight"), false),
	}
}

func scriptCheckValue(v spec.ScriptCheck, _ types.Object) types.Object {
	return types.ObjectValueMust(scriptCheckType().AttrTypes, map[string]attr.Value{
		"name": types.StringValue(v.Name), "dynamic_weight": types.BoolValue(v.DynamicWeight),
	})
}
