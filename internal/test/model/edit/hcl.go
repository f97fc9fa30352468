package edit

import (
	"fmt"
	"slices"
	"strings"
)

// namedKinds are the resource types whose objects have a name.
var namedKinds = []string{"check_script", "vrrp_instance", "bgp_peer", "anycast_address", "virtual_server"}

var resourceTypes = slices.Concat(namedKinds, []string{"real_server", "real_server_group", "ipvs_settings"})

// HCL returns the locals and resources. The provider is configured through its environment variables.
func (c Config) HCL(sources ...Source) string {
	c = c.folded()
	c.acknowledgeIdleWeight()
	for _, s := range sources {
		c.takeFrom(s)
	}

	var text strings.Builder
	text.WriteString("locals " + c.block("local"))
	for _, kind := range resourceTypes {
		for _, label := range c.children(kind) {
			fmt.Fprintf(&text, "resource %q %q %s", "lvs_"+kind, label, c.block(kind+"."+label))
		}
	}
	return text.String()
}

// folded returns a copy with the real servers where the HCL has them.
func (c Config) folded() Config {
	c = c.clone()
	switch {
	case c.discovers():
		c.foldIntoDiscovery()
	case c.grouped():
		c.foldIntoGroup()
	default:
		c.foldIntoForEach()
	}
	return c
}

func (c Config) grouped() bool { return c.has(group) }

// foldIntoGroup turns the real servers into entries of the group.
func (c Config) foldIntoGroup() {
	c.set(group+".servers", "")
	for _, server := range c.resources("real_server") {
		key := c.serverAddress(server)
		c.assign(server, "address=; port=; virtual_server=; directors=; meant=; timeouts=")
		c.move(server, fmt.Sprintf("%s.servers.(%q)", group, key))
	}
	if !c.has(group + ".servers") {
		c.set(group+".servers", "{}")
	}
}

// foldIntoForEach turns the real servers into instances of one resource, with their labels as keys.
func (c Config) foldIntoForEach() {
	const resource = "real_server.web"
	for _, label := range c.children("real_server") {
		for _, attribute := range c.children("real_server." + label) {
			c.set(resource+"."+attribute, "try(each.value."+attribute+", null)")
		}
		c.move("real_server."+label, resource+".for_each."+label)
		c.set(resource+".lifecycle.create_before_destroy", c.get("local.create_before_destroy"))
	}
}

func (c Config) block(path string) string {
	lines := []string{"{"}
	for _, name := range c.children(path) {
		separator := " = "
		if name == "lifecycle" {
			separator = " "
		}
		lines = append(lines, "  "+name+separator+c.expression(path+"."+name))
	}
	return strings.Join(lines, "\n") + "\n}\n"
}

func (c Config) expression(path string) string {
	if value, ok := c.values[path]; ok {
		return value
	}
	var elements, attributes []string
	for _, name := range c.children(path) {
		if value := c.expression(path + "." + name); name[0] >= '0' && name[0] <= '9' {
			elements = append(elements, value)
		} else {
			attributes = append(attributes, name+" = "+value)
		}
	}
	if elements != nil {
		return "[" + strings.Join(elements, ", ") + "]"
	}
	return "{ " + strings.Join(attributes, ", ") + " }"
}
