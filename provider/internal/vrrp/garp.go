package vrrp

import (
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/objectdefault"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var garpType = attribute.ObjectType(garpAttributes)

func garpAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		Computed: true,
		Default:  objectdefault.StaticValue(garpValue(spec.DefaultGARP())),
		MarkdownDescription: "Gratuitous ARP settings. A director always announces all virtual addresses immediately " +
			"when it becomes active. These settings control the announcements that follow.",
		Attributes: garpAttributes(),
	}
}

func garpAttributes() map[string]schema.Attribute {
	d := spec.DefaultGARP()
	return map[string]schema.Attribute{
		"delay": attribute.Duration(d.Delay, "Delay between the first round of announcements and the repeats: `0s` to "+
			"`1h`. A switch can miss the first round while it recovers from the event that caused the failover."),
		"repeat": attribute.Int(d.Repeat, "Number of rounds to send after `delay`, 0 to 100. With `0`, the addresses are "+
			"announced only once. Otherwise, extra rounds are also sent 1, 2, 4, 8, 16 and 32 seconds after the first, "+
			"to cover packet loss."),
		"refresh": attribute.Duration(d.Refresh, "Interval between periodic announcements while active: `1s` to `24h`, "+
			"or `0s` to disable them."),
		"refresh_repeat": attribute.Int(d.RefreshRepeat, "Number of rounds in each periodic announcement, 1 to 100."),
		"rate":           attribute.Int(d.Rate, "Maximum announcements per second in all rounds except the first, 1 to 100000."),
	}
}

func garpSpec(o types.Object) spec.GARP {
	g := spec.DefaultGARP()
	if o.IsNull() || o.IsUnknown() {
		return g
	}
	g.Delay = attribute.DurationOr(attribute.Get[timetypes.GoDuration](o, "delay"), g.Delay, g.Delay)
	g.Repeat = attribute.IntOr(attribute.Get[types.Int64](o, "repeat"), g.Repeat)
	g.Refresh = attribute.DurationOr(attribute.Get[timetypes.GoDuration](o, "refresh"), g.Refresh, g.Refresh)
	g.RefreshRepeat = attribute.IntOr(attribute.Get[types.Int64](o, "refresh_repeat"), g.RefreshRepeat)
	g.Rate = attribute.IntOr(attribute.Get[types.Int64](o, "rate"), g.Rate)
	return g
}

func garpValue(g spec.GARP) types.Object {
	return types.ObjectValueMust(garpType().AttrTypes, map[string]attr.Value{
		"delay":          attribute.DurationValue(g.Delay),
		"repeat":         types.Int64Value(int64(g.Repeat)),
		"refresh":        attribute.DurationValue(g.Refresh),
		"refresh_repeat": types.Int64Value(int64(g.RefreshRepeat)),
		"rate":           types.Int64Value(int64(g.Rate)),
	})
}
