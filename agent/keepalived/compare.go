package keepalived

import (
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/idiom"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Machine is the observed state of a host that runs keepalived, in API types. Fields that could not be read are nil.
type Machine struct {
	Services  []KernelService
	Addresses map[string][]netip.Prefix // by interface
	// Routes are those that keepalived has added.
	Routes []spec.VirtualRoute
	// Adverts are the distinct adverts that were captured.
	Adverts []Advert
	// Scripts is how the host's agent runs scripts.
	Scripts idiom.Host
	// Successor has the instances of the agent that takes over the VIPs, if it is known.
	Successor map[string]spec.VRRPInstance
}

// KernelService is a service in the kernel's IPVS table. Only the fields that the kernel stores are set.
type KernelService struct {
	spec.VirtualServer
	RealServers map[netip.AddrPort]spec.RealServer
}

// Advert is a VRRP advert on an interface.
type Advert struct {
	Interface           string
	Source, Destination netip.Addr
	// Sent is set if this host sent the advert.
	Sent      bool
	Version   int
	RouterID  int
	Priority  int
	Interval  time.Duration
	Addresses []netip.Addr
	Password  spec.Secret
	// PseudoHeader is set if the checksum covers one.
	PseudoHeader bool
}

// Equal reports whether two adverts have the same contents.
func (a Advert) Equal(b Advert) bool {
	same := slices.Equal(a.Addresses, b.Addresses)
	a.Addresses, b.Addresses = nil, nil
	return same && reflect.DeepEqual(a, b)
}

// Comparison is the result of comparing a director's observed state with the converted configuration.
type Comparison struct {
	Director string `json:"director"`
	// Differences have Look set if they need review. The others are transient, such as a server that is down.
	Differences []Remark `json:"differences"`
	// Scripts has the scripts that were not read, and the lines that differ without costing a VIP or a failover.
	Scripts []Remark `json:"scripts,omitempty"`
}

// Differ reports whether there is a difference that is not transient.
func (c *Comparison) Differ() bool { return remarks(c.Differences).hasTODO() }

// Expected is the state that the converted configuration specifies for one director.
type Expected struct {
	remarks
	c         *configuration
	of        *director
	file      string
	instances []expectedInstance
	services  []*mergedService
	omitted   []Remark // by the conversion
}

// expectedInstance is an instance as the director will have it.
type expectedInstance struct {
	member
	spec.VRRPInstance
}

// Expect converts the files of all directors. The first input belongs to this host, and has its name.
func Expect(inputs []Input) (*Expected, error) {
	texts, err := readFiles(inputs)
	if err != nil {
		return nil, err
	}
	return expect(inputs, texts, readFile)
}

func expect(inputs []Input, texts [][]byte, include func(string) ([]byte, error)) (*Expected, error) {
	c, err := configure(inputs, texts, include)
	if err != nil {
		return nil, err
	}

	c.keepMeaning()

	x := &Expected{c: c, of: c.directors[0], file: inputs[0].File}
	for _, r := range c.routers {
		for _, m := range r.members {
			if m.director == x.of.name {
				x.instances = append(x.instances, expectedInstance{m, r.on(m)})
			}
		}
	}
	for _, b := range c.services {
		if slices.Contains(b.directors, x.of.name) {
			x.services = append(x.services, b)
		}
	}

	x.omitted = c.result().Remarks
	return x, nil
}

// Desired returns the converted instances, virtual servers, check scripts and settings.
func (x *Expected) Desired() spec.Desired { return x.c.desired() }

// HasStaticNetwork reports whether keepalived manages addresses, routes or rules that belong to no instance.
func (x *Expected) HasStaticNetwork() bool {
	return slices.ContainsFunc(x.omitted, func(r Remark) bool { return r.Look && strings.HasPrefix(r.Text, "static_") })
}

// Interfaces returns the interfaces on which the director sends or receives adverts.
func (x *Expected) Interfaces() []string {
	var names []string
	for _, v := range x.instances {
		names = append(names, v.Interface)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Interval returns the time within which every active router sends an advert.
func (x *Expected) Interval() time.Duration {
	longest := time.Second
	for _, v := range x.instances {
		longest = max(longest, v.AdvertisementInterval.Std())
	}
	return longest + longest/4
}

// Patience returns how long to wait for an advert before concluding that no router is active.
func (x *Expected) Patience() time.Duration { return 3 * x.Interval() }

// Heard reports whether adverts contains an advert for every instance.
func (x *Expected) Heard(adverts []Advert) bool {
	return !slices.ContainsFunc(x.instances, func(v expectedInstance) bool { return !slices.ContainsFunc(adverts, v.isOf) })
}

// Compare returns the differences between the expected and the observed state.
func (x *Expected) Compare(m Machine) *Comparison {
	x.remarks = nil
	if m.Services != nil {
		x.compareServices(m.Services)
	}
	if m.Addresses != nil {
		x.compareInstances(m)
	}
	x.unobservable()
	scripts := x.compareScripts(m)
	return &Comparison{Director: x.of.name, Differences: x.sorted(), Scripts: scripts}
}

// unobservable adds what the current state of a host cannot show: known differences in behavior, and reactions to
// failures.
func (x *Expected) unobservable() {
	observed := map[position]bool{}
	for _, r := range x.remarks {
		if r.Look {
			observed[position{r.File, r.Line}] = true
		}
	}

	for _, r := range x.omitted {
		if r.differs && !observed[position{r.File, r.Line}] {
			r.Detail = "it cannot be checked on this host, and convert reports: " + r.Detail
			x.remarks = append(x.remarks, r)
		}
	}

	for _, v := range x.instances {
		names := slices.Concat(slices.Sorted(maps.Keys(v.TrackScripts)), slices.Sorted(maps.Keys(v.TrackInterfaces)))
		if len(v.rules) > 0 {
			x.note(v.rules[0].at, "its rules are not checked: compare them with the output of ip rule")
		}
		if len(names) > 0 {
			x.note(v.at, "its reaction to a failure of %s cannot be checked on a running host", joinNames(names))
		}
	}
}

// unexpected reports an object that exists on the host but not in the configuration. If the conversion omitted the object,
// it reuses the remark about that line.
func (x *Expected) unexpected(what string, statement string, meaning string) {
	for _, r := range x.omitted {
		isAboutStatement := r.Text == statement || strings.HasPrefix(r.Text, statement+" ")
		if statement != "" && isAboutStatement && r.Look {
			r.Detail = what + ", and the conversion omits it: " + r.Detail
			x.remarks = append(x.remarks, r)
			return
		}
	}
	x.remarks = append(x.remarks, Remark{File: x.file, Text: what, Detail: meaning, Look: true})
}

// find returns the first statement of a block that begins with one of the words, or else the block itself.
func (s *statement) find(words ...string) *statement {
	for _, one := range s.body {
		if slices.Contains(words, one.words[0]) {
			return one
		}
	}
	return s
}
