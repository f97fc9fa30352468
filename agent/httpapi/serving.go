package httpapi

import (
	"context"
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
	VirtualServer string `query:"virtual_server" doc:"report only this service"`
	Redundant     bool   `query:"redundant" doc:"also require a second director that is ready"`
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
			out.Status, out.Body = http.StatusServiceUnavailable, []byte(worst.Verdict+": "+worst.Reason+"\n")
		}
		return out, nil
	})
}

// worst returns the worst answer among the services in question. Of equal verdicts, the first reason in the alphabet wins.
func (in *servedInput) worst(report *spec.Serving) spec.Answer {
	rank := map[string]int{spec.VerdictYes: 1, spec.VerdictUnknown: 2, spec.VerdictNo: 3}
	var worst spec.Answer
	for name, v := range report.Services {
		answer := v.Served
		switch {
		case in.VirtualServer != "" && name != in.VirtualServer:
			continue
		case in.Redundant && v.Redundant != nil:
			answer = *v.Redundant
		case in.Redundant && answer.Verdict == spec.VerdictYes:
			answer = spec.Answer{Verdict: spec.VerdictNo, Reason: string(serving.NoStandby)}
		}
		if rank[answer.Verdict] > rank[worst.Verdict] || answer.Verdict == worst.Verdict && answer.Reason < worst.Reason {
			worst = answer
		}
	}
	if worst.Verdict == "" {
		return spec.Answer{Verdict: spec.VerdictNo, Reason: string(serving.NotConfigured)}
	}
	return worst
}
