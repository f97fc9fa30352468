package differentialtest

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// object is something that has fields. Its owner is the top-level block that defines it.
type object struct {
	owner    string
	endpoint string // of a virtual server, which has several with a group
	server   string // address of a real server
	check    string // kind of a check; the second one of a kind has a + appended
}

// key is a field of an object. Item identifies an element of a list, such as an address.
type key struct {
	object
	field, item string
}

func (k key) String() string {
	return strings.Join(strings.Fields(strings.Join([]string{k.owner, k.endpoint, k.server, k.check, k.field, k.item}, " ")), " ")
}

// The fields that record whether an object exists.
const (
	hasInstance = "instance"
	hasScript   = "script"
	hasService  = "service"
	hasServer   = "server"
	hasCheck    = "check"
)

// parents returns the keys for the existence of the objects that contain a field.
func (k key) parents() []key {
	block, service, server := object{owner: k.owner}, object{owner: k.owner, endpoint: k.endpoint}, k.object
	server.check = ""
	return slices.DeleteFunc([]key{
		{block, hasInstance, ""}, {block, hasScript, ""}, {service, hasService, ""}, {server, hasServer, ""}, {k.object, hasCheck, ""},
	}, func(p key) bool { return p == k })
}

// facts is what a configuration means, in a form that both sides can produce.
type facts map[key]string

// fields are the facts of one object.
type fields struct {
	facts
	object
}

func (f facts) of(o object) fields { return fields{f, o} }

func (f fields) set(field, value string) { f.setItem(field, "", value) }

func (f fields) setItem(field, item, value string) { f.facts[key{f.object, field, item}] = value }

// setAll sets fields from pairs of a name and a value.
func (f fields) setAll(pairs ...string) {
	for pair := range slices.Chunk(pairs, 2) {
		f.set(pair[0], pair[1])
	}
}

// addToSet adds a value to a field that is a set.
func (f fields) addToSet(field, item, value string) {
	f.setItem(field, item, sortedSet(append(strings.Split(f.facts[key{f.object, field, item}], ";"), value)))
}

func sortedSet(values []string) string {
	return strings.Trim(strings.Join(slices.Compact(slices.Sorted(slices.Values(values))), ";"), ";")
}

const global = "global"

func text[T bool | int | int64 | time.Duration](value T) string { return fmt.Sprint(value) }

// serviceOwner returns the virtual_server that the generator gives an address or a firewall mark.
func serviceOwner(a netip.Addr, mark int) string {
	if mark == 0 {
		mark = int(a.As16()[15])
	}
	return fmt.Sprint("vs", mark/endpointsPerService)
}

// serverOwner returns the virtual_server that the generator gives a real server.
func serverOwner(a netip.Addr) string { return fmt.Sprint("vs", a.As16()[14]) }
