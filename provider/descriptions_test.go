package provider

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
)

var (
	codeSpan = regexp.MustCompile("`([^`]+)`")
	// assignment matches a snippet that names its attribute, and collection one that is a value of the described attribute.
	assignment = regexp.MustCompile(`^(\w+) = (.+)$`)
	collection = regexp.MustCompile(`^(\{.*\}|\[.*\])$`)
	// agentBlock matches a snippet of agent.hcl. The resources have no blocks.
	agentBlock = regexp.MustCompile(`^\w+ \{.*\}$`)
)

// settings has the HCL expressions of a resource by attribute path, such as "health_check.http.port". A path has no list
// indexes or map keys.
type settings map[string]string

// smallestResources has a valid configuration of each resource, to which a snippet is added.
var smallestResources = map[string]settings{
	"lvs_anycast_address":   {"name": `"web"`, "addresses": `["192.0.2.100"]`, "peers": `["router"]`},
	"lvs_bgp_peer":          {"name": `"router"`, "address": `"192.0.2.1"`, "local_as": "65001", "remote_as": "65000"},
	"lvs_check_script":      {"name": `"web"`},
	"lvs_ipvs_settings":     {},
	"lvs_real_server":       {"virtual_server": `"web"`, "address": `"192.0.2.21"`, "port": "80"},
	"lvs_real_server_group": {"virtual_server": `"web"`, "servers": "{}"},
	"lvs_virtual_server":    {"name": `"web"`, "address": `"192.0.2.100"`, "port": "80", "forwarding_method": `"nat"`},
	"lvs_vrrp_instance": {
		"name": `"web"`, "virtual_router_id": "51", "interface": `"eth0"`, "virtual_addresses": `["192.0.2.100/24"]`,
	},
}

// prerequisites returns what else a resource needs if it sets an attribute, or anything nested in it.
func prerequisites(resource, path string) settings {
	switch name := path[strings.LastIndex(path, ".")+1:]; {
	case resource == "lvs_check_script" && path == "arguments":
		return settings{"process": `"haproxy"`}
	case resource == "lvs_check_script" && path == "directors":
		return settings{"unit": `"haproxy.service"`}
	case slices.Contains([]string{"http", "grpc", "smtp"}, name):
		return settings{path + ".port": "8080"}
	case slices.Contains([]string{"postgresql", "mysql", "redis"}, name):
		return settings{path + ".port": "5432", path + ".user": `"check"`}
	case name == "patroni":
		return settings{parentOf(path) + ".role": `"primary"`}
	}
	return nil
}

// referencedResource declares what the snippets refer to.
const referencedResource = `
resource "lvs_virtual_server" "web" {
  name              = "other"
  address           = "192.0.2.101"
  port              = 80
  forwarding_method = "nat"
}
`

// Readers copy snippets, and resources share descriptions although their rules differ.
func TestSnippetsInDescriptionsAreValidForTheirResource(t *testing.T) {
	t.Parallel()
	terraform := newStandIn(t, withDefaults)

	validated := 0
	for _, r := range describedResources(t) {
		for path, description := range r.descriptions {
			for _, span := range codeSpan.FindAllStringSubmatch(description, -1) {
				snippet := span[1]
				var err error

				switch parts := assignment.FindStringSubmatch(snippet); {
				case parts != nil:
					target, exists := r.resolve(path, parts[1])
					if !exists {
						t.Errorf("%s, %s: `%s` sets no attribute of the resource", r.name, path, snippet)
						continue
					}
					_, err = terraform.Validate(t.Context(), r.configWith(target, parts[2]))
				case collection.MatchString(snippet):
					_, err = terraform.Validate(t.Context(), r.configWith(path, snippet))
				case agentBlock.MatchString(snippet):
					_, err = config.Parse("agent.hcl", []byte(snippet))
				default:
					continue
				}

				validated++
				if err != nil {
					t.Errorf("%s, %s: `%s` is rejected: %v", r.name, path, snippet, err)
				}
			}
		}
	}

	if validated < 50 {
		t.Errorf("only %d snippets were found: do the patterns still match?", validated)
	}
}

// The description of timeouts is shared, but only some resources wait for real servers or have adverts.
func TestTimeoutsDescribeOnlyTheirOwnResource(t *testing.T) {
	t.Parallel()
	resourcesByTopic := map[string][]string{
		"real server": {"lvs_real_server", "lvs_real_server_group", "lvs_virtual_server"},
		"drain":       {"lvs_real_server", "lvs_real_server_group"},
		"advert":      {"lvs_vrrp_instance"},
	}

	for _, r := range describedResources(t) {
		text := r.descriptions["timeouts.create"] + r.descriptions["timeouts.update"] + r.descriptions["timeouts.delete"]
		for topic, resources := range resourcesByTopic {
			if got, want := strings.Contains(text, topic), slices.Contains(resources, r.name); got != want {
				t.Errorf("%s: its timeouts mention %q: %t, want %t", r.name, topic, got, want)
			}
		}
	}
}

// describedResource is the schema of a resource.
type describedResource struct {
	name       string
	attributes []*tfprotov6.SchemaAttribute
	// descriptions has an entry for the path of each attribute, and the resource's own description at "".
	descriptions map[string]string
}

func describedResources(t *testing.T) (all []describedResource) {
	t.Helper()
	schemas, err := providerSchema()
	if err != nil {
		t.Fatal(err)
	}

	for name, schema := range schemas.ResourceSchemas {
		r := describedResource{name, schema.Block.Attributes, map[string]string{"": schema.Block.Description}}
		r.collect("", r.attributes)
		all = append(all, r)
	}
	return all
}

func (r describedResource) collect(parent string, attributes []*tfprotov6.SchemaAttribute) {
	for _, a := range attributes {
		path := childOf(parent, a.Name)
		r.descriptions[path] = a.Description
		if a.NestedType != nil {
			r.collect(path, a.NestedType.Attributes)
		}
	}
}

// resolve returns the attribute that a name means in the description at a path: a child, or else the nearest attribute around it.
func (r describedResource) resolve(path, name string) (target string, exists bool) {
	for scope := path; ; scope = parentOf(scope) {
		if _, exists := r.descriptions[childOf(scope, name)]; exists {
			return childOf(scope, name), true
		}
		if scope == "" {
			return "", false
		}
	}
}

// configWith returns a module in which the resource has an expression at a path. The expression is the attribute's whole value,
// so no prerequisite can complete it.
func (r describedResource) configWith(path, expression string) string {
	all := settings{}
	maps.Copy(all, smallestResources[r.name])
	for scope := path; scope != ""; scope = parentOf(scope) {
		maps.Copy(all, prerequisites(r.name, scope))
	}
	all[path] = expression

	return fmt.Sprintf("provider \"lvs\" {}\nresource %q \"example\" {\n%s}\n", r.name, all.render("", r.attributes)) + referencedResource
}

// render returns the arguments that are nested in an attribute. A list or map gets one element.
func (s settings) render(parent string, attributes []*tfprotov6.SchemaAttribute) string {
	var arguments strings.Builder
	for _, a := range attributes {
		path := childOf(parent, a.Name)
		expression := s[path]

		if expression == "" && a.NestedType != nil {
			expression = enclose(a.NestedType.Nesting, s.render(path, a.NestedType.Attributes))
		}
		if expression != "" {
			fmt.Fprintf(&arguments, "%s = %s\n", a.Name, expression)
		}
	}
	return arguments.String()
}

func enclose(nesting tfprotov6.SchemaObjectNestingMode, arguments string) string {
	switch object := "{\n" + arguments + "}"; {
	case arguments == "":
		return ""
	case nesting == tfprotov6.SchemaObjectNestingModeSingle:
		return object
	case nesting == tfprotov6.SchemaObjectNestingModeMap:
		return "{ example = " + object + " }"
	default:
		return "[" + object + "]"
	}
}

func childOf(parent, name string) string { return strings.TrimPrefix(parent+"."+name, ".") }

func parentOf(path string) string { return path[:max(strings.LastIndex(path, "."), 0)] }
