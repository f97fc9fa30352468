package keepalived

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// reread explains why the kernel may lack an object that is in keepalived.conf.
const reread = "keepalived has not read the file since, or ignores the line; an agent adds it"

func (x *Expected) compareServices(kernels []KernelService) {
	there := map[string]KernelService{}
	for _, k := range kernels {
		there[k.Endpoint()] = k
	}

	for _, b := range x.services {
		endpoint := b.Endpoint()
		k, has := there[endpoint]
		if !has {
			x.todo(b.at, "the kernel has no service %s: %s", endpoint, reread)
			continue
		}
		delete(there, endpoint)
		x.compareService(b, k)
		x.compareServers(b, k)
	}

	for _, k := range kernels {
		if _, left := there[k.Endpoint()]; left {
			x.unexpected("the kernel has the service "+k.Endpoint(), k.statement(),
				"it is not in the file, and an agent leaves it alone: remove it with ipvsadm -D if keepalived left it behind")
		}
	}
}

// statement returns the keepalived.conf line that declares the service.
func (k KernelService) statement() string {
	if k.FirewallMark != 0 {
		return "virtual_server fwmark " + itoa(int(k.FirewallMark))
	}
	return "virtual_server " + k.Address.String() + " " + itoa(k.Port)
}

func (x *Expected) compareService(b *mergedService, k KernelService) {
	if b.Scheduler != k.Scheduler {
		x.todo(b.at.find("lvs_sched", "lb_algo"), "the kernel has the scheduler %s, and an agent sets %s", k.Scheduler, b.Scheduler)
	}
	if !slices.Equal(b.SchedulerFlags, k.SchedulerFlags) {
		x.todo(b.at.find(spec.SchedulerFlags()...), "the kernel has the scheduler flags %q, and an agent sets %q", k.SchedulerFlags, b.SchedulerFlags)
	}
	if b.OnePacket != k.OnePacket {
		x.todo(b.at.find("ops"), "one_packet is %t in the kernel, and an agent sets %t", k.OnePacket, b.OnePacket)
	}
	if mine, kernels := persistence(b.Persistence), persistence(k.Persistence); mine != kernels {
		x.todo(b.at.find("persistence_timeout", "persistence_granularity", "persistence_engine"),
			"the kernel has the persistence %s, and an agent sets %s: clients may change their real server", kernels, mine)
	}
}

func persistence(p *spec.Persistence) string {
	if p == nil {
		return "none"
	}
	return render(fieldsOf(p))
}

func (x *Expected) compareServers(b *mergedService, k KernelService) {
	known := map[netip.AddrPort]bool{}
	sorry := b.SorryServer != nil && k.has(b.SorryServer.AddrPort())
	if sorry {
		known[b.SorryServer.AddrPort()] = true
		x.note(b.sorryAt, "it is replacing the real servers, because too many checks fail")
	}

	for _, r := range b.servers {
		known[r.key()] = true
		actual, has := k.RealServers[r.key()]
		checked := b.Resolve(r.RealServer).HealthCheck != nil
		switch {
		case has:
			x.compareServer(b, r, actual)
		case sorry: // already reported
		case checked:
			x.note(r.at, "it is down: a check has taken it out of the kernel's table")
		default:
			x.todo(r.at, "the kernel's service %s lacks it, and no check took it out: %s", b.Endpoint(), reread)
		}
	}

	for _, key := range k.keys() {
		if !known[key] {
			x.todo(b.at, "the kernel's service has the real server %s, which is not in the configuration: an agent removes it; is it missing from the file?", key)
		}
	}
}

func (k KernelService) has(key netip.AddrPort) bool {
	_, has := k.RealServers[key]
	return has
}

func (k KernelService) keys() []netip.AddrPort {
	var keys []netip.AddrPort
	for key := range k.RealServers {
		keys = append(keys, key)
	}
	slices.SortFunc(keys, netip.AddrPort.Compare)
	return keys
}

func (x *Expected) compareServer(b *mergedService, r *server, actual spec.RealServer) {
	check := b.Resolve(r.RealServer).HealthCheck
	action, _ := b.FailureAction(r.RealServer)
	switch {
	case actual.Weight == r.Weight:
	case check != nil && check.Script != nil && check.Script.DynamicWeight:
		x.note(r.at, "it has the weight %d from its check, and %d in the file", actual.Weight, r.Weight)
	case check != nil && actual.Weight == 0 && action == spec.Quiesce:
		x.note(r.at, "it is down: it has the weight 0, because a check fails")
	default:
		x.todo(r.at.find("weight"), "the kernel has the weight %d, and an agent sets %d", actual.Weight, r.Weight)
	}

	if mine := r.Method(&b.VirtualServer); mine != actual.ForwardingMethod {
		x.todo(r.at.find("lvs_method"), "the kernel has the forwarding method %s, and an agent sets %s", actual.ForwardingMethod, mine)
	} else if mine == spec.Tunnel && actual.Tunnel != nil && r.TunnelOptions(&b.VirtualServer) != *actual.Tunnel {
		x.todo(r.at.find("lvs_method"), "the kernel has the tunnel %s, and an agent sets %s", render(fieldsOf(actual.Tunnel)), render(fieldsOf(r.TunnelOptions(&b.VirtualServer))))
	}

	if r.UpperThreshold != actual.UpperThreshold || r.LowerThreshold != actual.LowerThreshold {
		x.todo(r.at.find("uthreshold", "lthreshold"), "the kernel has the thresholds %d and %d, and an agent sets %d and %d",
			actual.UpperThreshold, actual.LowerThreshold, r.UpperThreshold, r.LowerThreshold)
	}
}
