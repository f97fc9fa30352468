package httpapi

import (
	"bufio"
	"context"
	"iter"
	"net/http"
	"slices"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/common/expfmt"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/compression"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/metric"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Measured is the source of the metrics.
type Measured interface {
	// Measure returns the current status without virtual servers, and an iterator over those, sorted by name. The status of
	// all real servers may be too large to hold in memory.
	Measure(ctx context.Context) (spec.Status, iter.Seq2[string, spec.VirtualServerStatus])
}

// metricsHandler serves metrics as client_golang's promhttp does, but streams the series to bound memory use.
type metricsHandler struct {
	measured Measured
	// parts holds the collectors that do not derive from the status.
	parts *prometheus.Registry
}

// MetricsHandler serves the state of the director, the standard metrics of a Go process, and more.
func MetricsHandler(m Measured, more ...prometheus.Collector) http.Handler {
	parts := prometheus.NewRegistry()
	parts.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	parts.MustRegister(more...)
	return metricsHandler{m, parts}
}

// ServeHTTP serves all metrics, or those that name[] lists in the query. idle_servers=false omits healthy real servers
// without traffic.
func (h metricsHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	withIdle := true
	if value := query.Get("idle_servers"); value != "" {
		var err error
		withIdle, err = strconv.ParseBool(value)
		if err != nil {
			problem.Write(w, http.StatusBadRequest, "idle_servers must be true or false: write idle_servers=false to omit real servers that are healthy and have "+
				"had no connection")
			return
		}
	}

	status, services := h.measured.Measure(r.Context())
	director := prometheus.NewRegistry()
	director.MustRegister(metric.Collector(func(e metric.Emitter) { emitStatus(e, status) }))
	families, err := prometheus.Gatherers{h.parts, director}.Gather()
	if err != nil {
		problem.Write(w, http.StatusInternalServerError, "gather the metrics: "+err.Error())
		return
	}

	format := expfmt.NegotiateAccept(r.Header, expfmt.DefaultAcceptedFormats()...)
	w.Header().Set("Content-Type", string(format))
	w.Header().Set("Vary", "Accept, Accept-Encoding")
	out := compression.NewWriter(w, r)
	defer func() { _ = out.Close() }() // The client may have disconnected.

	// An error below means that the client has disconnected.
	wanted := func(name string) bool { return !query.Has("name[]") || slices.Contains(query["name[]"], name) }
	encoder := expfmt.NewEncoder(out, format)
	for _, family := range families {
		if wanted(family.GetName()) && encoder.Encode(family) != nil {
			return
		}
	}

	series := &seriesWriter{out: bufio.NewWriterSize(out, writeBuffer), format: format, wanted: wanted}
	_ = writeServiceMetrics(series, measureServices(services, withIdle))
}

// emitStatus sends the metrics of a status, without its virtual servers.
func emitStatus(e metric.Emitter, s spec.Status) {
	e.Gauge("lvs_agent_info", "Always 1. The labels identify the agent.", 1, "name", s.Name, "version", s.Version,
		"dataplane", s.Dataplane)
	e.Gauge("lvs_agent_degraded", "1 while the agent has lost its desired state and does not join VRRP elections.",
		boolean(s.Degraded != ""))
	e.Gauge("lvs_warnings", "Number of warnings on the director. See lvs-agent status for details.",
		float64(len(s.WarningDetails.WithoutNotices())))
	e.Gauge("lvs_desired_revision", "Revision of the desired state, incremented by each change.", float64(s.Revision))
	e.Gauge("lvs_ipvs_available", "1 while IPVS is available in the kernel.", boolean(s.IPVS.Available))
	e.Gauge("lvs_ipvs_sync_daemon_running", "1 while the kernel's sync daemon with this state is running.",
		boolean(s.IPVSSettings.Master != nil), "state", "master")
	e.Gauge("lvs_ipvs_sync_daemon_running", "1 while the kernel's sync daemon with this state is running.",
		boolean(s.IPVSSettings.Backup != nil), "state", "backup")
	e.Gauge("lvs_drift", "Number of differences between the desired state and the kernel.",
		float64(len(s.UnrepairedDrift())))

	var recurred int64
	if at := s.RevertedDrift.LastRecurrence(); !at.IsZero() {
		recurred = at.Unix()
	}
	e.Gauge("lvs_drift_recurred_timestamp_seconds",
		"Time of the last repair of a difference that keeps coming back, in seconds since the Unix epoch, or 0.", float64(recurred))

	for _, c := range s.Certificates {
		e.Gauge("lvs_certificate_expiry_timestamp_seconds", "Expiry time of the certificate, in seconds since the Unix epoch.", float64(c.Ends.Unix()), "file",
			c.File)
		e.Gauge("lvs_certificate_start_timestamp_seconds", "Start of the certificate's validity, in seconds since the Unix epoch.",
			float64(c.Begins.Unix()), "file", c.File)
	}

	for name, v := range s.VRRPInstances {
		emitInstance(e, name, v)
	}

	for name, v := range s.BGPPeers {
		e.Gauge("lvs_bgp_peer_up", "1 while the session with the BGP peer is established.", boolean(v.State == spec.PeerEstablished),
			spec.BGPPeerKind.Label, name)
		e.Gauge("lvs_bgp_peer_bfd_down", "1 while the BGP session is up and its BFD session is not.", boolean(v.BFDDown), spec.BGPPeerKind.Label, name)
	}
	for name, v := range s.AnycastAddresses {
		for _, state := range spec.AnycastStates() {
			e.Gauge("lvs_anycast_address_state", "1 for the current state of the anycast address.",
				boolean(string(v.State) == state), spec.AnycastAddressKind.Label, name, "state", state)
		}
	}

	for id, v := range s.Hooks {
		e.Gauge("lvs_hook_waiting", "Notifications queued for delivery to the hook.", float64(v.Waiting),
			"hook", id)
		e.Gauge("lvs_hook_failing", "1 if the last delivery attempt to the hook failed.", boolean(v.Reason != ""), "hook", id)
		e.Counter("lvs_hook_delivered_total", "Notifications delivered to the hook.", v.Delivered, "hook", id)
		e.Counter("lvs_hook_failures_total", "Failed delivery attempts to the hook.", v.Failures, "hook", id)
		e.Counter("lvs_hook_lost_total", "Notifications discarded without being delivered to the hook.", v.Lost, "hook", id)
	}

	for name, v := range s.CheckScripts {
		if v.Idle {
			continue // a gauge of 0 would read as a failure
		}
		e.Gauge("lvs_check_script_passing", "1 while the check script passes.", boolean(v.Passing), spec.CheckScriptKind.Label, name)
		e.Counter("lvs_check_script_runs_total", "Runs of the check script.", v.Runs, spec.CheckScriptKind.Label, name)
		e.Counter("lvs_check_script_failures_total", "Failed runs of the check script.", v.Failures, spec.CheckScriptKind.Label, name)
	}
}

func emitInstance(e metric.Emitter, name string, v spec.VRRPInstanceStatus) {
	for _, state := range []spec.InstanceState{spec.InstanceInitialize, spec.InstanceBackup, spec.InstanceActive,
		spec.InstanceFault} {
		e.Gauge("lvs_vrrp_instance_state", "1 for the current state of the VRRP instance.", boolean(v.State == state), spec.VRRPInstanceKind.Label,
			name, "state", string(state))
	}
	e.Gauge("lvs_vrrp_instance_standby", "1 while the director only waits for its database to get the tracked role.", boolean(v.IsStandby()),
		spec.VRRPInstanceKind.Label, name)
	e.Gauge("lvs_vrrp_instance_warnings", "Number of warnings on the VRRP instance. See lvs-agent status for details.", float64(len(v.Warnings)),
		spec.VRRPInstanceKind.Label, name)
	e.Gauge("lvs_vrrp_adverts_blocked", "1 while the API stands in for adverts that do not arrive.", boolean(v.AdvertsBlocked),
		spec.VRRPInstanceKind.Label, name)
	e.Gauge("lvs_vrrp_effective_priority", "Priority after tracking weights are applied.", float64(v.EffectivePriority), spec.VRRPInstanceKind.Label,
		name)

	e.Counter("lvs_vrrp_adverts_sent_total", "Adverts sent.", v.AdvertsSent, spec.VRRPInstanceKind.Label, name)
	e.Counter("lvs_vrrp_adverts_unsent_total", "Adverts that the kernel failed to send.", v.AdvertsUnsent, spec.VRRPInstanceKind.Label, name)
	e.Counter("lvs_vrrp_adverts_received_total", "Adverts received and accepted.", v.AdvertsReceived, spec.VRRPInstanceKind.Label, name)
	e.Counter("lvs_vrrp_became_active_total", "Transitions to the active state.", v.BecameActive, spec.VRRPInstanceKind.Label, name)
	e.Counter("lvs_vrrp_unplanned_moves_total", "Moves of the VIPs that this director attributes to a failure.",
		v.UnplannedMoves, spec.VRRPInstanceKind.Label, name)
	e.Counter("lvs_vrrp_addresses_restored_total", "VIPs restored because they were missing while the instance was active.",
		v.AddressesRestored, spec.VRRPInstanceKind.Label, name)
	e.Counter("lvs_vrrp_addresses_evicted_total", "VIPs removed because they were present while the instance was not active.",
		v.AddressesEvicted, spec.VRRPInstanceKind.Label, name)

	for oddity, n := range v.Oddities {
		e.Counter("lvs_vrrp_oddities_total", "Adverts that show a configuration mismatch with another router.",
			n, spec.VRRPInstanceKind.Label, name, "oddity", oddity)
	}
	for reason, n := range v.Drops {
		e.Counter("lvs_vrrp_adverts_dropped_total", "Adverts dropped.", n, spec.VRRPInstanceKind.Label, name, "reason", reason)
	}
}

func boolean(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
