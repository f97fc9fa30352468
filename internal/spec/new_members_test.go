package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// A provider does not update an object with a member that it does not know. If agents returned a new member at its default,
// upgrading them first would block every update. The file has what 0.10.0 returns for each empty object, and is never regenerated.
func TestNewMembersAreOmittedAtTheirDefault(t *testing.T) {
	t.Parallel()
	current := map[string][]string{}
	for kind, of := range map[Kind]reflect.Type{
		KindVRRPInstance: reflect.TypeFor[VRRPInstance](), KindVirtualServer: reflect.TypeFor[VirtualServer](),
		KindRealServer: reflect.TypeFor[RealServer](), KindRealServerGroup: reflect.TypeFor[RealServerGroup](),
		KindCheckScript: reflect.TypeFor[CheckScript](), KindIPVSSettings: reflect.TypeFor[IPVSSettings](),
		KindAnycastAddress: reflect.TypeFor[AnycastAddress](), KindBGPPeer: reflect.TypeFor[BGPPeer](),
	} {
		addDefaultMembers(current, string(kind), of)
	}

	var released map[string][]string
	data, err := os.ReadFile("testdata/default-members-0.10.0.json")
	if err == nil {
		err = json.Unmarshal(data, &released)
	}
	if err != nil {
		t.Fatal(err)
	}

	for path, known := range released {
		members, exists := current[path]
		if !exists {
			t.Errorf("%s no longer exists", path)
		}
		for _, name := range members {
			if !slices.Contains(known, name) {
				t.Errorf("%s/%s is new, and is returned at its default: make the zero value its default, with omitzero", path, name)
			}
		}
	}
}

// addDefaultMembers records the members that an empty object has with its defaults, for a type and all types in it.
func addDefaultMembers(all map[string][]string, path string, of reflect.Type) {
	for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice || of.Kind() == reflect.Map {
		of = of.Elem()
	}

	value := reflect.New(of).Interface()
	if isObject := of.Kind() == reflect.Struct && json.Unmarshal([]byte("{}"), value) == nil; !isObject {
		return
	}

	var members map[string]jsontext.Value
	if data, err := Encode(value); err != nil || json.Unmarshal(data, &members) != nil {
		return // the caller reports the missing path
	}
	all[path] = slices.Sorted(maps.Keys(members))

	for _, f := range reflect.VisibleFields(of) {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
			addDefaultMembers(all, path+"/"+name, f.Type)
		}
	}
}
