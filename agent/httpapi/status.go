package httpapi

import (
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type statusOutput struct{ Body spec.Status }

type textOutput struct {
	Status      int
	ContentType string `header:"Content-Type"`
	Body        []byte
}

func registerStatus(h huma.API, a *api, c Config) {
	huma.Register(h, huma.Operation{
		OperationID: "status", Method: http.MethodGet, Path: "/v1/status", Tags: []string{"director"},
		Summary: "What is happening now, counters included",
	}, func(ctx context.Context, _ *struct{}) (*statusOutput, error) {
		out := &statusOutput{Body: a.director.Status(ctx)}
		if c.Facts == nil {
			return out, nil
		}
		var err error
		if out.Body.Facts, err = c.Facts(); err != nil {
			a.log.Warn("some facts of this machine are not known", "error", err)
		}
		return out, nil
	})

	registerSnapshot(h, a)
	registerHealth(h, "livez", "The process answers", func() error { return nil }, nil)
	registerHealth(h, "readyz", "The director does its work; behind ok, a line each, what is wrong all the same",
		a.director.Ready, c.Warnings)
}

// registerHealth adds a health probe, which answers 200 or 503 to anybody. Warnings do not make it 503: a disk that is
// full on all directors would otherwise take all of them out of service.
func registerHealth(h huma.API, id, summary string, check func() error, warnings func() []string) {
	words := map[string]*huma.MediaType{textType: {Schema: &huma.Schema{Type: huma.TypeString}}}
	huma.Register(h, huma.Operation{
		OperationID: id, Method: http.MethodGet, Path: "/" + id, Tags: []string{"director"}, Summary: summary,
		Responses: map[string]*huma.Response{"200": {Description: "yes", Content: words},
			"503": {Description: "no, and why", Content: words}},
	}, func(context.Context, *struct{}) (*textOutput, error) {
		out := &textOutput{Status: http.StatusOK, ContentType: textType + "; charset=utf-8", Body: []byte("ok\n")}
		if err := check(); err != nil {
			out.Status, out.Body = http.StatusServiceUnavailable, []byte(err.Error()+"\n")
		} else if warnings != nil {
			for _, w := range warnings() {
				out.Body = append(out.Body, "warning: "+w+"\n"...)
			}
		}
		return out, nil
	})
}

// Snapshot combines the desired state and the status.
func Snapshot(d spec.Desired, s spec.Status) spec.Snapshot {
	snapshot := spec.Snapshot{
		Name: s.Name, Version: s.Version, Revision: d.Revision, Drift: unrepaired(s.Drift), Warnings: s.Warnings,
		VRRPInstances:  map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{},
		VirtualServers: map[string]spec.VirtualServerSnapshot{},
		CheckScripts:   map[string]spec.Object[spec.CheckScript, spec.CheckScriptState]{},
		Ownerships:     d.OwnershipReports(),
		PlanNotes:      true,
		Addresses:      s.Addresses,
	}
	for name, v := range d.VRRPInstances {
		instance := object(v, s.VRRPInstances[name].VRRPInstanceState)
		instance.Warnings = fieldless(s.VRRPInstances[name].Warnings)
		snapshot.VRRPInstances[name] = instance
	}
	for name, v := range d.VirtualServers {
		service := object(v, s.VirtualServers[name].VirtualServerState)
		service.Warnings = fieldless(s.VirtualServers[name].Warnings)
		snapshot.VirtualServers[name] = spec.VirtualServerSnapshot{
			Object:          service,
			RealServers:     map[string]spec.Object[spec.RealServer, spec.RealServerState]{},
			RealServerGroup: hasGroup(d, name),
		}
	}
	for key, v := range d.RealServers.All() {
		server := key.Address.String()
		if service, ok := snapshot.VirtualServers[key.VirtualServer]; ok {
			service.RealServers[server] = object(v,
				s.VirtualServers[key.VirtualServer].RealServers[server].RealServerState)
		}
	}
	for name, v := range d.CheckScripts {
		snapshot.CheckScripts[name] = object(v, s.CheckScripts[name].CheckScriptState)
	}
	if len(d.BGPPeers) > 0 {
		snapshot.BGPPeers = map[string]spec.Object[spec.BGPPeer, spec.BGPPeerState]{}
	}
	for name, v := range d.BGPPeers {
		snapshot.BGPPeers[name] = object(v, s.BGPPeers[name])
	}
	if len(d.AnycastAddresses) > 0 {
		snapshot.AnycastAddresses = map[string]spec.Object[spec.AnycastAddress, spec.AnycastAddressState]{}
	}
	for name, v := range d.AnycastAddresses {
		snapshot.AnycastAddresses[name] = object(v, s.AnycastAddresses[name])
	}
	if d.IPVSSettings != nil {
		settings := object(*d.IPVSSettings, s.IPVSSettings)
		snapshot.IPVSSettings = &settings
	}
	return snapshot
}

// fieldless returns warnings that are about no field in particular.
func fieldless(warnings []string) (all spec.FieldErrors) {
	for _, warning := range warnings {
		all = append(all, spec.FieldError{Detail: warning})
	}
	return all
}

// unrepaired returns the drift that still exists.
func unrepaired(drift []spec.Drift) []spec.Drift {
	return slices.DeleteFunc(slices.Clone(drift), func(d spec.Drift) bool { return !d.Repaired.IsZero() })
}

func object[Spec, State any](v Spec, state State) spec.Object[Spec, State] {
	return spec.Object[Spec, State]{Spec: v, Status: state, ETag: spec.ETag(v)}
}

func hasGroup(d spec.Desired, service string) bool {
	_, ok := d.Groups[service]
	return ok
}
