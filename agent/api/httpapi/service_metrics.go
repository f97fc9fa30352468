package httpapi

import (
	"iter"
	"math"
	"net"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// measure is a metric of virtual servers or real servers.
type measure[Status any] struct {
	name, help string
	counter    bool
	// byKernel labels the metric with the object's kernel identity, as node_exporter does.
	byKernel bool
	// value returns NaN to omit the series.
	value func(Status) float64
}

func serviceMeasures() []measure[spec.VirtualServerStatus] {
	type status = spec.VirtualServerStatus
	return append([]measure[status]{
		{name: "lvs_virtual_server_up", help: "1 while the service has its quorum.",
			value: func(s status) float64 { return boolean(s.State == spec.ServiceUp) }},
		{name: "lvs_virtual_server_live_weight", help: "Sum of the weights of the servers that are up.",
			value: func(s status) float64 { return float64(s.LiveWeight) }},
		{name: "lvs_virtual_server_sorry", help: "1 while the sorry server replaces the real servers.",
			value: func(s status) float64 { return boolean(s.SorryServer) }},
		{name: "lvs_virtual_server_failing_open", help: "1 while unhealthy servers get traffic because too few pass.",
			value: func(s status) float64 { return boolean(s.FailingOpen) }},
		{name: "lvs_virtual_server_staged", help: "1 while an incomplete change leaves the previous configuration in service.",
			value: func(s status) float64 { return boolean(!s.StagedUntil.IsZero()) }},
		{name: "lvs_virtual_server_backups_active", help: "1 while backup servers get traffic.",
			value: func(s status) float64 { return boolean(s.BackupsActive) }},
		{name: "lvs_virtual_server_standby", help: "1 while the service is out of the kernel's table, because the " +
			"director is not active in the VRRP instance that it follows.",
			value: func(s status) float64 { return boolean(s.Standby != "") }},
		discoveryMeasure("lvs_virtual_server_discovery_found", "Usable real servers in the last lookup.",
			func(s *spec.DiscoveryState) float64 { return float64(s.Found) }),
		discoveryMeasure("lvs_virtual_server_discovery_rejected", "Rejected entries in the last lookup.",
			func(s *spec.DiscoveryState) float64 { return float64(s.Rejected) }),
		discoveryMeasure("lvs_virtual_server_discovery_stale_seconds", "Age of the list of real servers while lookups fail, otherwise 0.",
			func(s *spec.DiscoveryState) float64 {
				return boolean(s.Error != "") * time.Since(s.StaleSince).Seconds()
			}),
		{name: "lvs_virtual_server_warnings", help: "Number of warnings on the virtual server. See lvs-agent status for details.",
			value: func(s status) float64 { return float64(len(s.Warnings)) }},
	}, trafficMeasures("lvs_virtual_server_", "of the service",
		func(s status) spec.TrafficCounts { return s.Traffic.Total })...)
}

func discoveryMeasure(name, help string, value func(*spec.DiscoveryState) float64) measure[spec.VirtualServerStatus] {
	return measure[spec.VirtualServerStatus]{name: name, help: help + " Absent without discovery.", value: func(s spec.VirtualServerStatus) float64 {
		if s.Discovery == nil {
			return math.NaN()
		}
		return value(s.Discovery)
	}}
}

func serverMeasures() []measure[spec.RealServerStatus] {
	type status = spec.RealServerStatus
	return append([]measure[status]{
		{name: "lvs_real_server_healthy", help: "1 while the real server passes its checks.",
			value: func(s status) float64 { return boolean(s.Healthy) }},
		{name: "lvs_real_server_standby", help: "1 while the real server's database works, but has another role than its check selects. " +
			"Absent otherwise.",
			value: func(s status) float64 {
				if !s.Standby {
					return math.NaN()
				}
				return 1
			}},
		{name: "lvs_real_server_draining", help: "1 while the real server is draining, for maintenance or removal.",
			value: func(s status) float64 { return boolean(s.Drain != nil) }},
		{name: "lvs_real_server_check_duration_seconds", help: "Duration of the real server's last check round.",
			value: func(s status) float64 {
				if s.Check == nil || s.Check.At.IsZero() {
					return math.NaN()
				}
				return time.Duration(s.Check.Latency).Seconds()
			}},
		{name: "lvs_real_server_check_failures_total", help: "Failed check rounds of the real server.", counter: true,
			value: func(s status) float64 {
				if s.Check == nil {
					return math.NaN()
				}
				return float64(s.Check.Failures)
			}},
		{name: "lvs_real_server_pauses_total", help: "Times that the real server was paused.", counter: true,
			value: func(s status) float64 { return float64(s.Pauses) }},
		{name: "lvs_real_server_weight", help: "Weight in the kernel's table.",
			value: func(s status) float64 { return float64(s.Weight) }},
		{name: "lvs_real_server_active_connections", help: "Established connections.",
			value: func(s status) float64 { return float64(s.ActiveConnections) }},
		{name: "lvs_real_server_inactive_connections", help: "Connections that are not established.",
			value: func(s status) float64 { return float64(s.InactiveConnections) }},
		{name: "lvs_real_server_persistent_connections", help: "Clients bound to the real server by persistence.",
			value: func(s status) float64 { return float64(s.PersistentConnections) }},
	}, trafficMeasures("lvs_real_server_", "of the real server",
		func(s status) spec.TrafficCounts { return s.Traffic.Total })...)
}

// trafficMeasures returns the kernel's traffic counters. After the prefix, their names are those of node_exporter.
func trafficMeasures[Status any](prefix, whose string, of func(Status) spec.TrafficCounts) []measure[Status] {
	count := func(name, help string, value func(spec.TrafficCounts) uint64) measure[Status] {
		return measure[Status]{name: prefix + name, help: help, counter: true, byKernel: true,
			value: func(s Status) float64 { return float64(value(of(s))) }}
	}
	return []measure[Status]{
		count("connections_total", "Connections "+whose+".",
			func(t spec.TrafficCounts) uint64 { return t.Connections }),
		count("incoming_packets_total", "Packets from clients "+whose+".",
			func(t spec.TrafficCounts) uint64 { return t.IncomingPackets }),
		count("outgoing_packets_total", "Packets to clients "+whose+" that came through the director.",
			func(t spec.TrafficCounts) uint64 { return t.OutgoingPackets }),
		count("incoming_bytes_total", "Bytes from clients "+whose+".",
			func(t spec.TrafficCounts) uint64 { return t.IncomingBytes }),
		count("outgoing_bytes_total", "Bytes to clients "+whose+" that came through the director.",
			func(t spec.TrafficCounts) uint64 { return t.OutgoingBytes }),
	}
}

// measuredService holds only the numeric metric values of a virtual server, about a hundred bytes per real server.
type measuredService struct {
	name string
	// kernel holds the identity labels: address, mark, port and protocol.
	kernel [4]string
	values []float64 // of serviceMeasures
	// servers are the addresses of its real servers. Each has as many serverValues as there are serverMeasures.
	servers      []string
	serverValues []float64
}

// measureServices measures virtual servers with their real servers, optionally including idle ones.
func measureServices(services iter.Seq2[string, spec.VirtualServerStatus], withIdle bool) (all []measuredService) {
	ofService, ofServer := serviceMeasures(), serverMeasures()
	for name, status := range services {
		s := measuredService{name: name, kernel: kernelLabels(status.Identity), values: valuesOf(ofService, nil, status)}
		for address, server := range status.RealServers {
			if withIdle || !idle(server) {
				s.servers = append(s.servers, address)
			}
		}
		slices.Sort(s.servers)

		s.serverValues = make([]float64, 0, len(s.servers)*len(ofServer))
		for _, address := range s.servers {
			s.serverValues = valuesOf(ofServer, s.serverValues, status.RealServers[address])
		}
		all = append(all, s)
	}
	return all
}

func valuesOf[Status any](measures []measure[Status], values []float64, s Status) []float64 {
	for _, m := range measures {
		values = append(values, m.value(s))
	}
	return values
}

// idle reports whether a real server is in its normal state, and has had no traffic since it was added to the kernel's table.
func idle(s spec.RealServerStatus) bool {
	isNormal := s.Healthy && s.Drain == nil
	connections := s.ActiveConnections + s.InactiveConnections + s.PersistentConnections
	return isNormal && connections == 0 && s.Traffic.Total == spec.TrafficCounts{}
}

func kernelLabels(i spec.Identity) [4]string {
	values := map[string]string{}
	for pair := range slices.Chunk(i.Labels(), 2) {
		values[pair[0]] = pair[1]
	}
	return [4]string{values["local_address"], values["local_mark"], values["local_port"], values["proto"]}
}

// writeServiceMetrics writes the metrics of virtual servers and real servers, one after the other.
func writeServiceMetrics(w *seriesWriter, services []measuredService) error {
	if err := writeVirtualServerMetrics(w, services); err != nil {
		return err
	}
	return writeRealServerMetrics(w, services)
}

func writeVirtualServerMetrics(w *seriesWriter, services []measuredService) error {
	for i, m := range serviceMeasures() {
		labels := []string{"virtual_server"}
		if m.byKernel {
			labels = []string{"local_address", "local_mark", "local_port", "proto", "virtual_server"}
		}

		w.begin(m.name, m.help, m.counter, labels)
		for _, s := range services {
			if m.byKernel {
				w.add(s.values[i], append(s.kernel[:], s.name)...)
			} else {
				w.add(s.values[i], s.name)
			}
		}
		if err := w.end(); err != nil {
			return err
		}
	}
	return nil
}

func writeRealServerMetrics(w *seriesWriter, services []measuredService) error {
	measures := serverMeasures()
	for i, m := range measures {
		labels := []string{"real_server", "virtual_server"}
		if m.byKernel {
			labels = []string{"local_address", "local_mark", "local_port", "proto", "remote_address", "remote_port",
				"virtual_server"}
		}

		w.begin(m.name, m.help, m.counter, labels)
		for _, s := range services {
			for n, server := range s.servers {
				value := s.serverValues[n*len(measures)+i]
				if !m.byKernel {
					w.add(value, server, s.name)
					continue
				}
				address, port, err := net.SplitHostPort(server)
				if err != nil {
					address = server
				}
				w.add(value, s.kernel[0], s.kernel[1], s.kernel[2], s.kernel[3], address, port, s.name)
			}
		}
		if err := w.end(); err != nil {
			return err
		}
	}
	return nil
}
