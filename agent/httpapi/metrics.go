package httpapi

import (
	"compress/gzip"
	"context"
	"io"
	"iter"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/common/expfmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Names of the metrics that are made from the status at each scrape.
const (
	metricInstanceState    = "lvs_vrrp_instance_state"
	metricPriority         = "lvs_vrrp_effective_priority"
	metricAdvertsSent      = "lvs_vrrp_adverts_sent_total"
	metricAdvertsUnsent    = "lvs_vrrp_adverts_unsent_total"
	metricAdvertsReceived  = "lvs_vrrp_adverts_received_total"
	metricBecameActive     = "lvs_vrrp_became_active_total"
	metricRestored         = "lvs_vrrp_addresses_restored_total"
	metricEvicted          = "lvs_vrrp_addresses_evicted_total"
	metricAdvertsDropped   = "lvs_vrrp_adverts_dropped_total"
	metricOddities         = "lvs_vrrp_oddities_total"
	metricInstanceStandby  = "lvs_vrrp_instance_standby"
	metricScriptPassing    = "lvs_check_script_passing"
	metricScriptRuns       = "lvs_check_script_runs_total"
	metricScriptFailures   = "lvs_check_script_failures_total"
	metricHookWaiting      = "lvs_hook_waiting"
	metricHookDelivered    = "lvs_hook_delivered_total"
	metricHookFailures     = "lvs_hook_failures_total"
	metricHookLost         = "lvs_hook_lost_total"
	metricHookFailing      = "lvs_hook_failing"
	metricPeerUp           = "lvs_bgp_peer_up"
	metricBFDDown          = "lvs_bgp_peer_bfd_down"
	metricAnycastState     = "lvs_anycast_address_state"
	metricIPVSAvailable    = "lvs_ipvs_available"
	metricSyncDaemon       = "lvs_ipvs_sync_daemon_running"
	metricDrift            = "lvs_drift"
	metricRevision         = "lvs_desired_revision"
	metricAgentInformation = "lvs_agent_info"
	metricDegraded         = "lvs_agent_degraded"
	metricWarnings         = "lvs_warnings"
	metricInstanceWarnings = "lvs_vrrp_instance_warnings"
	metricCertificate      = "lvs_certificate_expiry_timestamp_seconds"
	metricCertificateStart = "lvs_certificate_start_timestamp_seconds"
)

// Measured is what metrics are made of.
type Measured interface {
	// Measure returns the present status without its virtual servers, and these one by one, in order of their names:
	// there may be too many real servers for having the status of all at once.
	Measure(ctx context.Context) (spec.Status, iter.Seq2[string, spec.VirtualServerStatus])
}

// metricsHandler serves metrics as client_golang's promhttp does, but does not have all series in memory at once.
type metricsHandler struct {
	measured Measured
	// parts has what is not made of the status.
	parts *prometheus.Registry
}

// MetricsHandler serves the state of the director, the standard metrics of a Go process, and more.
func MetricsHandler(m Measured, more ...prometheus.Collector) http.Handler {
	parts := prometheus.NewRegistry()
	parts.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	parts.MustRegister(more...)
	return metricsHandler{m, parts}
}

// ServeHTTP serves all metrics, or those that name[] lists in the query. idle_servers=false leaves out real servers of
// which there is nothing to say.
func (h metricsHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	withIdle := true
	if value := query.Get("idle_servers"); value != "" {
		var err error
		if withIdle, err = strconv.ParseBool(value); err != nil {
			writeProblem(w, http.StatusBadRequest, "idle_servers must be true or false: write idle_servers=false to omit real servers that are healthy and have "+
				"had no connection")
			return
		}
	}
	status, services := h.measured.Measure(r.Context())
	director := prometheus.NewRegistry()
	director.MustRegister(statusCollector{status})
	families, err := prometheus.Gatherers{h.parts, director}.Gather()
	if err != nil {
		writeProblem(w, http.StatusInternalServerError, "gather the metrics: "+err.Error())
		return
	}
	format := expfmt.NegotiateAccept(r.Header, expfmt.DefaultAcceptedFormats()...)
	w.Header().Set("Content-Type", string(format))
	w.Header().Set("Vary", "Accept, Accept-Encoding")
	out := io.Writer(w)
	if acceptsGzip(r.Header) {
		w.Header().Set("Content-Encoding", "gzip")
		packed, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is a valid one
		defer func() { _ = packed.Close() }()               // the client may have disconnected
		out = packed
	}
	// An error below means that the client has disconnected.
	wanted := func(name string) bool { return !query.Has("name[]") || slices.Contains(query["name[]"], name) }
	encoder := expfmt.NewEncoder(out, format)
	for _, family := range families {
		if wanted(family.GetName()) && encoder.Encode(family) != nil {
			return
		}
	}
	_ = writeServiceMetrics(&seriesWriter{out: out, format: format, wanted: wanted}, measureServices(services, withIdle))
}

// acceptsGzip reports whether the client takes an answer that is compressed with gzip.
func acceptsGzip(h http.Header) bool {
	for _, coding := range strings.Split(h.Get("Accept-Encoding"), ",") {
		name, quality, _ := strings.Cut(coding, ";")
		if strings.TrimSpace(name) == "gzip" {
			q, err := strconv.ParseFloat(strings.TrimPrefix(strings.TrimSpace(quality), "q="), 64)
			return err != nil || q > 0
		}
	}
	return false
}

// statusCollector turns a spec.Status into metrics, without its virtual servers.
type statusCollector struct{ status spec.Status }

// Describe sends nothing, which makes this an unchecked collector: its metrics depend on the state.
func (statusCollector) Describe(chan<- *prometheus.Desc) {}

// Collect makes metrics from the status.
func (c statusCollector) Collect(ch chan<- prometheus.Metric) {
	s := c.status
	e := emitter{ch}
	e.gauge(metricAgentInformation, "Always 1. The labels identify the agent.", 1, "name", s.Name, "version", s.Version,
		"dataplane", s.Dataplane)
	e.gauge(metricDegraded, "1 while the agent has lost its desired state and does not join VRRP elections.",
		boolean(s.Degraded != ""))
	e.gauge(metricWarnings, "Number of warnings on the director. See lvs-agent status for details.",
		float64(len(s.Warnings)))
	e.gauge(metricRevision, "Revision of the desired state, incremented by each change.", float64(s.Revision))
	e.gauge(metricIPVSAvailable, "1 while IPVS is available in the kernel.", boolean(s.IPVS.Available))
	e.gauge(metricSyncDaemon, "1 while the kernel's sync daemon with this state is running.",
		boolean(s.IPVSSettings.Master != nil), "state", "master")
	e.gauge(metricSyncDaemon, "1 while the kernel's sync daemon with this state is running.",
		boolean(s.IPVSSettings.Backup != nil), "state", "backup")
	e.gauge(metricDrift, "Number of differences between the desired state and the kernel.",
		float64(len(s.UnrepairedDrift())))
	for _, c := range s.Certificates {
		e.gauge(metricCertificate, "Expiry time of the certificate, in seconds since the Unix epoch.", float64(c.Ends.Unix()), "file",
			c.File)
		e.gauge(metricCertificateStart, "Start of the certificate's validity, in seconds since the Unix epoch.",
			float64(c.Begins.Unix()), "file", c.File)
	}
	for name, v := range s.VRRPInstances {
		e.instance(name, v)
	}
	for name, v := range s.BGPPeers {
		e.gauge(metricPeerUp, "1 while the session with the BGP peer is established.", boolean(v.State == spec.PeerEstablished),
			spec.BGPPeerKind.Label, name)
		e.gauge(metricBFDDown, "1 while the BGP session is up and its BFD session is not.", boolean(v.BFDDown), spec.BGPPeerKind.Label, name)
	}
	for name, v := range s.AnycastAddresses {
		for _, state := range spec.AnycastStates() {
			e.gauge(metricAnycastState, "1 for the current state of the anycast address.",
				boolean(string(v.State) == state), spec.AnycastAddressKind.Label, name, "state", state)
		}
	}
	for id, v := range s.Hooks {
		e.gauge(metricHookWaiting, "Notifications queued for delivery to the hook.", float64(v.Waiting),
			"hook", id)
		e.gauge(metricHookFailing, "1 if the last delivery attempt to the hook failed.", boolean(v.Reason != ""), "hook", id)
		e.counter(metricHookDelivered, "Notifications delivered to the hook.", v.Delivered, "hook", id)
		e.counter(metricHookFailures, "Failed delivery attempts to the hook.", v.Failures, "hook", id)
		e.counter(metricHookLost, "Notifications discarded without being delivered to the hook.", v.Lost, "hook", id)
	}
	for name, v := range s.CheckScripts {
		e.gauge(metricScriptPassing, "1 while the check script passes.", boolean(v.Passing), spec.CheckScriptKind.Label, name)
		e.counter(metricScriptRuns, "Runs of the check script.", v.Runs, spec.CheckScriptKind.Label, name)
		e.counter(metricScriptFailures, "Failed runs of the check script.", v.Failures, spec.CheckScriptKind.Label, name)
	}
}

// emitter sends metrics. Labels are given as name, value, name, value.
type emitter struct{ ch chan<- prometheus.Metric }

func (e emitter) instance(name string, v spec.VRRPInstanceStatus) {
	for _, state := range []spec.InstanceState{spec.InstanceInitialize, spec.InstanceBackup, spec.InstanceActive,
		spec.InstanceFault} {
		e.gauge(metricInstanceState, "1 for the current state of the VRRP instance.", boolean(v.State == state), spec.VRRPInstanceKind.Label,
			name, "state", string(state))
	}
	e.gauge(metricInstanceStandby, "1 while the director only waits for its database to get the tracked role.", boolean(v.IsStandby()),
		spec.VRRPInstanceKind.Label, name)
	e.gauge(metricInstanceWarnings, "Number of warnings on the VRRP instance. See lvs-agent status for details.", float64(len(v.Warnings)),
		spec.VRRPInstanceKind.Label, name)
	e.gauge(metricPriority, "Priority after tracking weights are applied.", float64(v.EffectivePriority), spec.VRRPInstanceKind.Label,
		name)
	e.counter(metricAdvertsSent, "Adverts sent.", v.AdvertsSent, spec.VRRPInstanceKind.Label, name)
	e.counter(metricAdvertsUnsent, "Adverts that the kernel failed to send.", v.AdvertsUnsent, spec.VRRPInstanceKind.Label, name)
	e.counter(metricAdvertsReceived, "Adverts received and accepted.", v.AdvertsReceived, spec.VRRPInstanceKind.Label, name)
	e.counter(metricBecameActive, "Transitions to the active state.", v.BecameActive, spec.VRRPInstanceKind.Label, name)
	e.counter(metricRestored, "VIPs restored because they were missing while the instance was active.",
		v.AddressesRestored, spec.VRRPInstanceKind.Label, name)
	e.counter(metricEvicted, "VIPs removed because they were present while the instance was not active.", v.AddressesEvicted, spec.VRRPInstanceKind.Label, name)
	for oddity, n := range v.Oddities {
		e.counter(metricOddities, "Adverts that show a configuration mismatch with another router.",
			n, spec.VRRPInstanceKind.Label, name, "oddity", oddity)
	}
	for reason, n := range v.Drops {
		e.counter(metricAdvertsDropped, "Adverts dropped.", n, spec.VRRPInstanceKind.Label, name, "reason", reason)
	}
}

func (e emitter) gauge(name, help string, value float64, labels ...string) {
	e.send(name, help, prometheus.GaugeValue, value, labels)
}

func (e emitter) counter(name, help string, value uint64, labels ...string) {
	e.send(name, help, prometheus.CounterValue, float64(value), labels)
}

func (e emitter) send(name, help string, kind prometheus.ValueType, value float64, labels []string) {
	var names, values []string
	for i := 0; i+1 < len(labels); i += 2 {
		names, values = append(names, labels[i]), append(values, labels[i+1])
	}
	e.ch <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, names, nil), kind, value, values...)
}

func boolean(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
