package vrrp

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var garpObject = attribute.NewObject(spec.DefaultGARP, func(v *spec.GARP) attribute.Fields {
	return attribute.Fields{
		"delay": attribute.DurationField(&v.Delay, "Delay between the first round of announcements and the repeats: `0s` to `1h`. A "+
			"switch can miss the first round while it recovers from the event that caused the failover."),
		"repeat": attribute.IntField(&v.Repeat, "Number of rounds to send after `delay`, 0 to 100. With `0`, the addresses are "+
			"announced only once. Otherwise, extra rounds are also sent 1, 2, 4, 8, 16 and 32 seconds after the first, to cover "+
			"packet loss."),
		"refresh": attribute.DurationField(&v.Refresh, "Interval between periodic announcements while active: `1s` to `24h`, or "+
			"`0s` to disable them."),
		"refresh_repeat": attribute.IntField(&v.RefreshRepeat, "Number of rounds in each periodic announcement, 1 to 100."),
		"rate":           attribute.IntField(&v.Rate, "Maximum announcements per second in all rounds except the first, 1 to 100000."),
	}
})

func garpAttribute() schema.Attribute {
	return garpObject.WithDefaults("Gratuitous ARP settings. A director always announces all virtual addresses immediately when " +
		"it becomes active. These settings control the announcements that follow.")
}
