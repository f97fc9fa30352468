package provider

import (
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/providerserver"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6/tf6server"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

const registryAddress = "registry.terraform.io/lvs-director/lvs"

// Serve serves the provider until Terraform exits. With debug, it runs until it is stopped, for use with a debugger.
func Serve(version string, debug bool) error {
	collectGarbageLessOften()
	server, err := newServer(New(version)())
	if err != nil {
		return err
	}
	var options []tf6server.ServeOpt
	if debug {
		options = append(options, tf6server.WithManagedDebug())
	} else {
		server = &spellingServer{protocolServer: server}
	}
	return tf6server.Serve(registryAddress, func() tfprotov6.ProviderServer { return server }, options...)
}

// newServer returns the provider as a server of Terraform's protocol.
func newServer(p provider.Provider) (protocolServer, error) {
	framework := providerserver.NewProtocol6(p)()
	all, ok := framework.(protocolServer)
	if !ok {
		return nil, fmt.Errorf("the plugin framework's server is a %T, which lacks parts of the protocol", framework)
	}
	return server{releasingServer{all}}, nil
}

// protocolServer has the parts of the protocol that this provider needs.
type protocolServer interface {
	tfprotov6.ProviderServer
	tfprotov6.ListResourceServer
	tfprotov6.ActionServer
}

// server corrects the diagnostics of validation. It drops premature ones, and adds attribute paths to type errors: Terraform does
// not show nested attributes, and the framework's types omit the name.
type server struct{ protocolServer }

func (s server) ValidateProviderConfig(ctx context.Context,
	req *tfprotov6.ValidateProviderConfigRequest,
) (*tfprotov6.ValidateProviderConfigResponse, error) {
	resp, err := s.protocolServer.ValidateProviderConfig(ctx, req)
	if resp != nil {
		resp.Diagnostics = s.withoutPremature(ctx, resp.Diagnostics, req.Config,
			func(all *tfprotov6.GetProviderSchemaResponse) *tfprotov6.Schema { return all.Provider })
		nameAttributes(resp.Diagnostics)
	}
	return resp, err
}

func (s server) ValidateResourceConfig(ctx context.Context,
	req *tfprotov6.ValidateResourceConfigRequest,
) (*tfprotov6.ValidateResourceConfigResponse, error) {
	resp, err := s.protocolServer.ValidateResourceConfig(ctx, req)
	if resp != nil {
		resp.Diagnostics = s.withoutPremature(ctx, resp.Diagnostics, req.Config,
			func(all *tfprotov6.GetProviderSchemaResponse) *tfprotov6.Schema {
				return all.ResourceSchemas[req.TypeName]
			})
		nameAttributes(resp.Diagnostics)
	}
	return resp, err
}

// nameAttributes prefixes a diagnostic with the path of its nested attribute, and points at the attribute that it is nested
// in: Terraform would show another one of the same name.
func nameAttributes(diags []*tfprotov6.Diagnostic) {
	for _, d := range diags {
		steps := d.Attribute.Steps()
		if len(steps) < 2 {
			continue
		}
		d.Attribute = tftypes.NewAttributePathWithSteps(steps[:1])
		if at := attributeText(steps); !strings.Contains(d.Detail, at) {
			d.Detail = at + ": " + strings.ReplaceAll(d.Detail, `\n`, "\n")
		}
	}
}

// attributeText writes a path as a configuration does.
func attributeText(steps []tftypes.AttributePathStep) string {
	var text strings.Builder
	for _, step := range steps {
		switch step := step.(type) {
		case tftypes.AttributeName:
			text.WriteString("." + string(step))
		case tftypes.ElementKeyString:
			fmt.Fprintf(&text, "[%q]", string(step))
		case tftypes.ElementKeyInt:
			fmt.Fprintf(&text, "[%d]", int(step))
		}
	}
	return strings.TrimPrefix(text.String(), ".")
}
