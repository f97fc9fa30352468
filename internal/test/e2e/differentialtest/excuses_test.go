package differentialtest

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived"
)

// excuse is a TODO that accounts for a difference: it is about a line with one of the keywords, and its text matches.
// A TODO that only reports what keepalived ignores accounts for nothing, because the result must then be the same.
type excuse struct{ keywords, detail string }

const (
	anyCheck     = `\w+_CHECK|\w+_GET`
	overLimit    = `exceeds the maximum of an agent`
	microseconds = `microseconds because of the trailing text`
	notConverted = `^not converted`
)

var mergedChecks = excuse{anyCheck, `all checks of a server have one interval, timeout and fall`}

// excuses lists the fields that may differ.
var excuses = map[string][]excuse{
	hasInstance:           {{"vrrp_instance", notConverted}},
	"version":             {{"vrrp_instance", `IPv6 needs version 3`}},
	"priority":            {{"vrrp_instance", `its priority is 254`}},
	"advert_int":          {{"advert_int", microseconds}, {"vrrp_instance", `IPv6 needs version 3`}},
	"preempt_delay":       {{"preempt_delay", microseconds}},
	"accept":              {{"vrrp_instance", `vrrp_strict made keepalived drop|no_accept requires version 3`}},
	"authentication":      {{"vrrp_instance", `auth_type AH|IPv6 needs version 3`}},
	"advertised":          {{"virtual_ipaddress", `listed twice, and an agent advertises it once`}, {"vrrp_instance", `is new: the first address is link-local`}},
	"address":             {{`virtual_ipaddress\w*`, `listed twice|^scope: `}, {"vrrp_instance", `is new: the first address is link-local`}},
	"route":               {{"virtual_routes", `nexthop is not supported|" is not supported`}},
	"rule":                {{"virtual_rules", `is not supported`}},
	"track_interface":     {{"virtual_ipaddress", `^no_track: the instance is in fault|always in fault`}, {"virtual_routes", `its interface to track_interfaces`}, {"vrrp_sync_group", `different weights`}},
	"track_script":        {{"vrrp_sync_group", `different weights`}},
	"virtual_mac":         {{"use_vmac", `the MAC address`}, {"vrrp_instance", `use_vmac has no effect`}},
	"notify":              {{"vrrp_sync_group", `its notify scripts are omitted`}},
	"max_ttl":             {{"unicast_peer", `max_ttl is not supported`}},
	"min_ttl":             {{"unicast_peer", `the peers differ in min_ttl`}},
	"down_timer_adverts":  {{`\w*down_timer_adverts`, `three intervals`}},
	"garp_delay":          {{`\w*garp_master_delay`, overLimit}},
	"garp_repeat":         {{`\w*garp_master_repeat`, overLimit}},
	"garp_refresh":        {{`\w*garp_master_refresh`, overLimit}},
	"garp_refresh_repeat": {{`\w*garp_master_refresh_repeat`, overLimit}},
	"sync":                {{`lvs_sync_daemon\w*`, `there is no instance|is not converted, so both sync daemons`}},

	"script_interval": {{"interval", `drops the fraction`}, {"vrrp_script", `it runs every`}},
	"script_timeout":  {{"timeout|interval", `drops the fraction`}},
	"script_command":  {{"script", `only the first word`}},
	"script_rise":     {{"rise", overLimit}},
	"script_fall":     {{"fall", overLimit}},

	hasService:     {{"virtual_server", notConverted}},
	"granularity":  {{"persistence_granularity", `no prefix_length matches`}},
	"quorum":       {{"weight", overLimit}, {"real_server", notConverted}},
	"sorry_tunnel": {{"sorry_server", `its tunnel options are omitted`}},
	hasServer:      {{"real_server", notConverted}},
	"weight":       {{"weight", overLimit}},
	"on_failure":   {{"virtual_server|real_server", `inhibit_on_failure is omitted`}},
	"notify_up":    {{"virtual_server", `notify_up and notify_down differ between its real servers`}},
	"notify_down":  {{"virtual_server", `notify_up and notify_down differ between its real servers`}},

	hasCheck:      {{anyCheck, `one check of each kind|it has no port to connect to`}},
	"alpha":       {{anyCheck, `it has no port to connect to`}},
	"interval":    {{"delay_loop", microseconds + "|" + overLimit}, mergedChecks},
	"timeout":     {{"connect_timeout|delay_loop", microseconds}, {"delay_loop", overLimit}, mergedChecks},
	"fall":        {{"retry|nb_get_retry", overLimit}, mergedChecks},
	"retry_delay": {{"delay_before_retry|delay_loop|" + anyCheck, `the retry delay is out of range|have one retry_interval`}, {"delay_before_retry|delay_loop", microseconds + "|" + overLimit}, mergedChecks},
	"target":      {{anyCheck, `keepalived connects to port 0`}},
	"source":      {{anyCheck, `bind_if is omitted|have one source`}},
	"mark":        {{anyCheck, `have one firewall mark`}},
	"command":     {{"misc_path", `only the first word`}},
}

// serverWide matches TODOs at one check that are about all checks of its server.
var serverWide = regexp.MustCompile(`^all checks of a server`)

// excuses reports whether a remark is a TODO about this field of this object.
func (c *configuration) excuses(r keepalived.Remark, k key) bool {
	if !r.Look || r.Line == 0 {
		return false
	}
	l := c.lines[r.Line-1]
	switch {
	case l.owner != k.owner && l.owner != global && !slices.Contains(c.members[l.owner], k.owner),
		l.server != "" && k.server != "" && l.server != k.server,
		l.check != "" && k.check != "" && l.check != strings.TrimRight(k.check, "+") && !serverWide.MatchString(r.Detail),
		!strings.Contains(r.Text+" "+r.Detail, k.item):
		return false
	}
	return slices.ContainsFunc(excuses[k.field], func(e excuse) bool {
		return pattern("^(?:"+e.keywords+")$").MatchString(l.keyword) && pattern(e.detail).MatchString(r.Detail)
	})
}

var patterns = map[string]*regexp.Regexp{}

// pattern compiles an expression once.
func pattern(expression string) *regexp.Regexp {
	if patterns[expression] == nil {
		patterns[expression] = regexp.MustCompile(expression)
	}
	return patterns[expression]
}
