package tfcore

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
)

// address locates an object in a state.
type address struct {
	resource string // TYPE.LABEL
	index    string // with its brackets, or empty
	// deposed is nonzero for an object that create_before_destroy has replaced but not yet destroyed.
	deposed int
}

func parseAddress(text string) address {
	resource, _, _ := strings.Cut(text, "[")
	return address{resource: resource, index: text[len(resource):]}
}

func (a address) String() string {
	if a.deposed != 0 {
		return fmt.Sprintf("%s (deposed object %d)", a.current(), a.deposed)
	}
	return a.resource + a.index
}

func (a address) current() address { return address{resource: a.resource, index: a.index} }

// object is what a state or a plan records about one remote object. Its value is null if it does not exist.
type object struct {
	schema   *schema
	value    value
	private  []byte
	identity *tfprotov6.ResourceIdentityData
	tainted  bool
	ordering
}

// ordering determines the place of a resource in the graph. The state keeps it for when the configuration is gone.
type ordering struct {
	// dependencies includes the indirect ones.
	dependencies        []string
	createBeforeDestroy bool
}

func (o object) exists() bool { return !o.value.IsNull() }

type state map[address]object

func (s state) set(at address, o object) {
	if o.exists() {
		s[at] = o
	} else {
		delete(s, at)
	}
}

func (s state) addresses() []address {
	return slices.SortedFunc(maps.Keys(s), func(a, b address) int { return strings.Compare(a.String(), b.String()) })
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
