package ipvssettings

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// field names a numeric setting, as drift does: timeouts.tcp, in seconds, or sysctls.conntrack.
type field string

const (
	timeoutTCP    field = "timeouts.tcp"
	timeoutTCPFin field = "timeouts.tcp_fin"
	timeoutUDP    field = "timeouts.udp"

	sysctlExpireNodestConn        field = "sysctls.expire_nodest_conn"
	sysctlExpireQuiescentTemplate field = "sysctls.expire_quiescent_template"
	sysctlConnReuseMode           field = "sysctls.conn_reuse_mode"
	sysctlSloppyTCP               field = "sysctls.sloppy_tcp"
	sysctlScheduleICMP            field = "sysctls.schedule_icmp"
	sysctlConntrack               field = "sysctls.conntrack"
	sysctlIPForward               field = "sysctls.ip_forward"
	sysctlIPv6Forward             field = "sysctls.ipv6_forward"
	sysctlIPNonlocalBind          field = "sysctls.ip_nonlocal_bind"
	sysctlIPv6NonlocalBind        field = "sysctls.ipv6_nonlocal_bind"
	sysctlAcceptLocal             field = "sysctls.accept_local"
	sysctlBackupOnly              field = "sysctls.backup_only"
	// sysctlSyncPeriod is the second number of net.ipv4.vs.sync_threshold: the kernel syncs a connection again after this
	// many packets.
	sysctlSyncPeriod  field = "sysctls.sync_period"
	sysctlSyncRefresh field = "sysctls.sync_refresh_period"

	sysctlSyncVersion     field = "sysctls.sync_version"
	sysctlSyncPersistMode field = "sysctls.sync_persist_mode"
)

const ipv6Forwarding = "net.ipv6.conf.all.forwarding"

// sysctls are the fields that are sysctls, in order.
func sysctls() []field {
	return []field{
		sysctlExpireNodestConn, sysctlExpireQuiescentTemplate, sysctlConnReuseMode,
		sysctlSloppyTCP, sysctlScheduleICMP, sysctlConntrack, sysctlIPForward, sysctlIPv6Forward, sysctlBackupOnly,
		sysctlSyncPeriod, sysctlSyncRefresh, sysctlIPNonlocalBind, sysctlIPv6NonlocalBind, sysctlAcceptLocal,
		sysctlSyncVersion, sysctlSyncPersistMode,
	}
}

// hostWide has the kernel's names of the sysctls that exist without IPVS.
var hostWide = map[field]string{
	sysctlIPForward:        "net.ipv4.ip_forward",
	sysctlIPv6Forward:      ipv6Forwarding,
	sysctlIPNonlocalBind:   "net.ipv4.ip_nonlocal_bind",
	sysctlIPv6NonlocalBind: "net.ipv6.ip_nonlocal_bind",
	sysctlAcceptLocal:      "net.ipv4.conf.all.accept_local",
}

func (f field) isHostWide() bool { return hostWide[f] != "" }

// needsIPVS reports whether a specification has more than host-wide sysctls.
func needsIPVS(v *spec.IPVSSettings) bool {
	belongsToIPVS := func(f field) bool { return !f.isHostWide() }
	return hasSync(v) || slices.ContainsFunc(requested(v).fields(), belongsToIPVS)
}

// name returns the last part of the field: conntrack.
func (f field) name() string {
	_, name, _ := strings.Cut(string(f), ".")
	return name
}

// key returns the kernel's name of a sysctl: net.ipv4.vs.conntrack.
func (f field) key() string {
	switch {
	case f.isHostWide():
		return hostWide[f]
	case f == sysctlSyncPeriod:
		return "net.ipv4.vs.sync_threshold"
	}
	return "net.ipv4.vs." + f.name()
}

// pointer returns the JSON pointer of the field in the specification.
func (f field) pointer() string { return "/" + strings.ReplaceAll(string(f), ".", "/") }

// text formats a value as the specification does.
func (f field) text(value int) string {
	switch {
	case strings.HasPrefix(string(f), "timeouts."):
		return (time.Duration(value) * time.Second).String()
	case f == sysctlConnReuseMode, f == sysctlSyncPeriod, f == sysctlSyncRefresh, f == sysctlSyncVersion, value > 1:
		return strconv.Itoa(value)
	}
	return strconv.FormatBool(value == 1)
}

// missing explains why a kernel may not have a sysctl.
func (f field) missing() string {
	why := map[field]string{
		sysctlConntrack:        "it was built without CONFIG_IP_VS_NFCT",
		sysctlConnReuseMode:    "it requires Linux 4.1",
		sysctlSloppyTCP:        "it requires Linux 3.11",
		sysctlScheduleICMP:     "it requires Linux 4.3",
		sysctlIPv6Forward:      "IPv6 is off (ipv6.disable)",
		sysctlIPv6NonlocalBind: "IPv6 is off (ipv6.disable)",
	}[f]
	why = cmp.Or(why, "check that ip_vs is loaded and /proc/sys is accessible")
	return f.key() + " is not in this kernel: " + why + "; remove it"
}

// numbers are the values of fields. Unsupported and unconfigured fields are omitted.
type numbers map[field]int

func (n numbers) fields() []field { return slices.Sorted(maps.Keys(n)) }

// hostWide returns those that exist without IPVS.
func (n numbers) hostWide() numbers {
	n = maps.Clone(n)
	maps.DeleteFunc(n, func(f field, _ int) bool { return !f.isHostWide() })
	return n
}

// requested returns the settings that a specification configures.
func requested(v *spec.IPVSSettings) numbers {
	n := numbers{}
	if v == nil {
		return n
	}

	if t := v.Timeouts; t != nil {
		n.setSeconds(timeoutTCP, t.TCP)
		n.setSeconds(timeoutTCPFin, t.TCPFin)
		n.setSeconds(timeoutUDP, t.UDP)
	}

	if s := v.Sysctls; s != nil {
		n.setFlag(sysctlExpireNodestConn, s.ExpireNodestConn)
		n.setFlag(sysctlExpireQuiescentTemplate, s.ExpireQuiescentTemplate)
		n.setFlag(sysctlSloppyTCP, s.SloppyTCP)
		n.setFlag(sysctlScheduleICMP, s.ScheduleICMP)
		n.setFlag(sysctlConntrack, s.Conntrack)
		n.setFlag(sysctlIPForward, s.IPForward)
		n.setFlag(sysctlIPv6Forward, s.IPv6Forward)
		n.setFlag(sysctlIPNonlocalBind, s.IPNonlocalBind)
		n.setFlag(sysctlIPv6NonlocalBind, s.IPv6NonlocalBind)
		n.setFlag(sysctlAcceptLocal, s.AcceptLocal)
		if s.ConnReuseMode != nil {
			n[sysctlConnReuseMode] = *s.ConnReuseMode
		}
	}

	return n
}

// setSeconds sets a timeout if it is configured.
func (n numbers) setSeconds(f field, d *spec.Duration) {
	if d != nil {
		n[f] = int(d.Std() / time.Second)
	}
}

// setFlag sets a Boolean sysctl if it is configured.
func (n numbers) setFlag(f field, on *bool) {
	switch {
	case on == nil:
	case *on:
		n[f] = 1
	default:
		n[f] = 0
	}
}

// timeouts returns the timeouts among numbers, with 0 for a missing one.
func (n numbers) timeouts() ipvs.Timeouts {
	of := func(f field) time.Duration { return time.Duration(n[f]) * time.Second }
	return ipvs.Timeouts{TCP: of(timeoutTCP), TCPFin: of(timeoutTCPFin), UDP: of(timeoutUDP)}
}
