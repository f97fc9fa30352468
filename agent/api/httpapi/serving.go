package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// servedPath is the probe for monitors. It needs no token, so it reveals only reason codes.
const servedPath = "/servedz"

// Serving judges the services of the cluster.
type Serving interface {
	// Serving waits for every director, and Probe only briefly.
	Serving(context.Context) (*spec.Serving, error)
	Probe(context.Context) (*spec.Serving, error)
}

type servedInput struct {
	VirtualServer  string `query:"virtual_server" doc:"report only this service"`
	VRRPInstance   string `query:"vrrp_instance" doc:"report only the VIPs of this instance"`
	AnycastAddress string `query:"anycast_address" doc:"report only this anycast address"`
	Redundant      bool   `query:"redundant" doc:"also require a second director that is ready"`
}

func registerServing(h huma.API, source Serving) {
	type output struct{ Body *spec.Serving }
	huma.Register(h, huma.Operation{
		OperationID: "serving", Method: http.MethodGet, Path: "/v1/serving", Tags: []string{"director"},
		Summary: "Whether each service of the cluster is served and redundant, and why not",
	}, func(ctx context.Context, _ *struct{}) (*output, error) {
		report, err := source.Serving(ctx)
		return &output{report}, err
	})

	words := map[string]*huma.MediaType{textType: {Schema: &huma.Schema{Type: huma.TypeString}}}
	huma.Register(h, huma.Operation{
		OperationID: "servedz", Method: http.MethodGet, Path: servedPath, Tags: []string{"director"},
		Summary: "The cluster serves its clients",
		Responses: map[string]*huma.Response{"200": {Description: "yes", Content: words},
			"503": {Description: "no or unknown, with the reason code", Content: words}},
	}, func(ctx context.Context, in *servedInput) (*textOutput, error) {
		report, err := source.Probe(ctx)
		if err != nil {
			return nil, err
		}

		out := &textOutput{Status: http.StatusOK, ContentType: textType + "; charset=utf-8", Body: []byte("ok\n")}
		if worst := in.worst(report); worst.Verdict != spec.VerdictYes {
			out.Status = http.StatusServiceUnavailable
			out.Body = fmt.Appendf(nil, "%s: %s\n", worst.Verdict, worst.Reason)
		}
		return out, nil
	})
}

// worst returns the worst verdict among the selected objects. Ties go to the alphabetically first reason.
func (in *servedInput) worst(report *spec.Serving) spec.Answer {
	rank := map[spec.Verdict]int{spec.VerdictYes: 1, spec.VerdictUnknown: 2, spec.VerdictNo: 3}
	var worst spec.Answer
	for _, answer := range in.answers(report) {
		isWorse := rank[answer.Verdict] > rank[worst.Verdict]
		winsTie := answer.Verdict == worst.Verdict && answer.Reason < worst.Reason
		if isWorse || winsTie {
			worst = answer
		}
	}
	return cmp.Or(worst, notConfigured())
}

func notConfigured() spec.Answer {
	return spec.Answer{Verdict: spec.VerdictNo, Reason: serving.NotConfigured}
}

// answers returns the verdicts of the named objects, or of all objects if none is named.
func (in *servedInput) answers(report *spec.Serving) (all []spec.Answer) {
	for kind, name := range map[spec.Kind]string{
		spec.KindVirtualServer: in.VirtualServer, spec.KindVRRPInstance: in.VRRPInstance, spec.KindAnycastAddress: in.AnycastAddress,
	} {
		if name != "" {
			all = append(all, cmp.Or(in.answer(report.Verdicts(kind)[name]), notConfigured()))
		}
	}
	if all != nil {
		return all
	}

	for _, kind := range spec.JudgedKinds() {
		for _, v := range report.Verdicts(kind) {
			// Alongside virtual servers, a VIP counts only with a problem of its own, not because keepalived holds it.
			isVIPAlongsideServices := kind != spec.KindVirtualServer && len(report.Services) > 0
			if isVIPAlongsideServices && v.Problems == nil {
				continue
			}

			// Most services have the same verdict, so repetitions are skipped.
			if answer := in.answer(v); all == nil || answer != all[len(all)-1] {
				all = append(all, answer)
			}
		}
	}
	return all
}

func (in *servedInput) answer(v spec.ServiceVerdict) spec.Answer {
	switch {
	case in.Redundant && v.Redundant != nil:
		return *v.Redundant
	case in.Redundant && v.Served.Verdict == spec.VerdictYes:
		return spec.Answer{Verdict: spec.VerdictNo, Reason: serving.NoStandby}
	}
	return v.Served
}
