package provider

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	ctyjson "github.com/zclconf/go-cty/cty/json"
	"github.com/zclconf/go-cty/cty/msgpack"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/released"
)

// deprecatedAttribute matches the attributes that 0.9.0 calls deprecated, which are removed.
var deprecatedAttribute = regexp.MustCompile(
	`^/(auth_pass(_version)?|notify/[^/]+/webhook/secret(_version)?|operation_timeouts|timeouts/(tcp|tcp_fin|udp))$`)

// stateFile is the part of a Terraform state that the provider reads first.
type stateFile struct {
	Resources []struct {
		Type, Name string
		Instances  []stateInstance
	}
}

type stateInstance struct {
	SchemaVersion int64 `json:"schema_version"`
	Attributes    json.RawMessage
}

// The framework silently drops an attribute that the schema lacks.
func TestReleasedStatesOpenWhole(t *testing.T) {
	t.Parallel()
	r := newRPC(t, newDirectors(t, "d1", "d2"))
	for _, directory := range releasedConfigurations(t, "*") {
		data, err := os.ReadFile(filepath.Join(directory, releasedState))
		var state stateFile
		if err := errors.Join(err, json.Unmarshal(data, &state)); err != nil {
			t.Fatal(err)
		}

		for _, resource := range state.Resources {
			for _, instance := range resource.Instances {
				for _, loss := range released.Losses(t, instance.Attributes, r.upgrade(resource.Type, instance)) {
					if isRetired := loss.Got == "" && deprecatedAttribute.MatchString(loss.Pointer); !isRetired {
						t.Errorf("%s: %s.%s: %s", directory, resource.Type, resource.Name, loss)
					}
				}
			}
		}
	}
}

// upgrade returns the attributes that the provider reads from a state, as Terraform would store them.
func (r rpc) upgrade(resourceType string, instance stateInstance) []byte {
	r.t.Helper()
	check := func(err error) {
		r.t.Helper()
		if err != nil {
			r.t.Fatalf("%s: %v", resourceType, err)
		}
	}

	response, err := r.server.UpgradeResourceState(r.t.Context(), &tfprotov6.UpgradeResourceStateRequest{
		TypeName: resourceType, Version: instance.SchemaVersion, RawState: &tfprotov6.RawState{JSON: instance.Attributes},
	})
	check(err)
	r.noErrors(response.Diagnostics)

	typeText, err := json.Marshal(r.schema.ResourceSchemas[resourceType].ValueType())
	check(err)
	valueType, err := ctyjson.UnmarshalType(typeText)
	check(err)
	value, err := msgpack.Unmarshal(response.UpgradedState.MsgPack, valueType)
	check(err)
	attributes, err := ctyjson.Marshal(value, valueType)
	check(err)
	return attributes
}
