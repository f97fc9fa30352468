package provider

import (
	"context"
	"os"
	"slices"
	"sync"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/invocation"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/spelling"
)

// spellingServer rejects the names that Terraform drops from nested attributes. It requires a process that Terraform has
// started, whose working directory has the configuration.
//
// Terraform validates a configuration with an unconfigured provider before it plans. It skips that step when it applies a saved
// plan, whose files may have changed since, or be elsewhere. So a configured provider checks nothing.
type spellingServer struct {
	protocolServer

	// search runs at most once, and sets schemas and unreported.
	search  sync.Once
	schemas *tfprotov6.GetProviderSchemaResponse

	mu         sync.Mutex
	unreported []spelling.Mistake
}

func (s *spellingServer) ConfigureProvider(ctx context.Context,
	req *tfprotov6.ConfigureProviderRequest,
) (*tfprotov6.ConfigureProviderResponse, error) {
	s.search.Do(func() {})
	return s.protocolServer.ConfigureProvider(ctx, req)
}

func (s *spellingServer) ValidateResourceConfig(ctx context.Context,
	req *tfprotov6.ValidateResourceConfigRequest,
) (*tfprotov6.ValidateResourceConfigResponse, error) {
	resp, err := s.protocolServer.ValidateResourceConfig(ctx, req)
	if resp != nil {
		resp.Diagnostics = append(s.report(ctx, func(b spelling.Block) bool { return s.isValidated(b, req) }), resp.Diagnostics...)
	}
	return resp, err
}

func (s *spellingServer) ValidateDataResourceConfig(ctx context.Context,
	req *tfprotov6.ValidateDataResourceConfigRequest,
) (*tfprotov6.ValidateDataResourceConfigResponse, error) {
	resp, err := s.protocolServer.ValidateDataResourceConfig(ctx, req)
	if resp != nil {
		resp.Diagnostics = append(s.report(ctx, func(spelling.Block) bool { return false }), resp.Diagnostics...)
	}
	return resp, err
}

// report returns the errors of the block that is being validated, because Terraform quotes that block with them. The first
// call adds those of the provider blocks, whose own validation also precedes the apply of a saved plan.
func (s *spellingServer) report(ctx context.Context, isValidated func(spelling.Block) bool) (diags []*tfprotov6.Diagnostic) {
	s.search.Do(func() { s.findMistakes(ctx) })

	s.mu.Lock()
	defer s.mu.Unlock()
	s.unreported = slices.DeleteFunc(s.unreported, func(m spelling.Mistake) bool {
		d := &tfprotov6.Diagnostic{
			Severity: tfprotov6.DiagnosticSeverityError,
			Summary:  "Unknown Attribute Name",
			Detail:   m.String() + "\n\nTerraform would ignore this setting. Correct the name, or remove it.",
		}
		if isProvider := m.Block.ResourceType() == ""; !isProvider {
			if !isValidated(m.Block) {
				return false
			}
			d.Attribute = tftypes.NewAttributePath().WithAttributeName(m.Attribute)
		}
		diags = append(diags, d)
		return true
	})
	return diags
}

func (s *spellingServer) findMistakes(ctx context.Context) {
	// A dropped setting cannot harm a destroy, which must work with a configuration that an earlier release has applied.
	command := invocation.Parent()
	if command.Destroys {
		return
	}

	schemas, err := s.GetProviderSchema(ctx, &tfprotov6.GetProviderSchemaRequest{})
	if err != nil {
		return
	}
	s.schemas = schemas
	s.unreported = spelling.Find(spelling.Files{Dir: ".", DataDir: os.Getenv("TF_DATA_DIR"), Program: command.Program}, schemas)
}

// isValidated reports whether a request can be about a block.
func (s *spellingServer) isValidated(b spelling.Block, req *tfprotov6.ValidateResourceConfigRequest) bool {
	if b.ResourceType() != req.TypeName {
		return false
	}

	var attributes map[string]tftypes.Value
	config, err := req.Config.Unmarshal(s.schemas.ResourceSchemas[req.TypeName].ValueType())
	return err == nil && config.As(&attributes) == nil && b.Matches(attributes)
}
