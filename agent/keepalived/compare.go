package keepalived

import (
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Machine is what a director has while keepalived runs on it, in the words of the API. What could not be read is nil.
type Machine struct {
	Services  []KernelService
	Addresses map[string][]netip.Prefix // by interface
	// Routes are those that keepalived has added.
	Routes []spec.VirtualRoute
	// Adverts are those that were heard, each once.
	Adverts []Advert
}

// KernelService is a service in the kernel's IPVS table. It has what the kernel knows of a virtual server.
type KernelService struct {
	spec.VirtualServer
	RealServers map[netip.AddrPort]spec.RealServer
}

// Advert is a VRRP advert on an interface.
type Advert struct {
	Interface           string
	Source, Destination netip.Addr
	// Sent is set if this machine has sent it.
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

// Equal reports whether two adverts say the same.
func (a Advert) Equal(b Advert) bool {
	same := slices.Equal(a.Addresses, b.Addresses)
	a.Addresses, b.Addresses = nil, nil
	return same && reflect.DeepEqual(a, b)
}

// Comparison is what a director has, held against what the converted configuration says of it.
type Comparison struct {
	Director string `json:"director"`
	// Differences are remarks with Look set. The others are only of the moment, such as a server that is down.
	Differences []Remark `json:"differences"`
}

// Differ reports whether something differs that is not only of the moment.
func (c *Comparison) Differ() bool { return remarks(c.Differences).looks() }

// Expected is what the converted configuration says of one director.
type Expected struct {
	remarks
	c         *configuration
	of        *director
	file      string
	instances []expectedInstance
	services  []*balanced
	leftOut   []Remark // by the conversion
}

// expectedInstance is an instance as the director will have it.
type expectedInstance struct {
	member
	spec.VRRPInstance
}

// Expect converts the files of all directors. The first one is this machine's, whose name is the host's.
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
	x.leftOut = c.result().Remarks
	return x, nil
}

// Interfaces returns those on which the director sends or hears adverts.
func (x *Expected) Interfaces() []string {
	var names []string
	for _, v := range x.instances {
		names = append(names, v.Interface)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Interval is how long it takes until each router that is active has sent an advert.
func (x *Expected) Interval() time.Duration {
	longest := time.Second
	for _, v := range x.instances {
		longest = max(longest, v.AdvertisementInterval.Std())
	}
	return longest + longest/4
}

// Patience is after how long without an advert there is no active router.
func (x *Expected) Patience() time.Duration { return 3 * x.Interval() }

// Heard reports whether there is an advert of each instance.
func (x *Expected) Heard(adverts []Advert) bool {
	return !slices.ContainsFunc(x.instances, func(v expectedInstance) bool { return !slices.ContainsFunc(adverts, v.isOf) })
}

// Compare names what differs on the machine.
func (x *Expected) Compare(m Machine) *Comparison {
	x.remarks = nil
	if m.Services != nil {
		x.compareServices(m.Services)
	}
	if m.Addresses != nil {
		x.compareInstances(m)
	}
	x.unobservable()
	return &Comparison{Director: x.of.name, Differences: x.sorted()}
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
	for _, r := range x.leftOut {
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
			x.note(v.at, "its reaction to a failure of %s cannot be checked on a running host", described(names))
		}
	}
}

// unexpected names something that is on the machine, and not in the configuration. If the conversion has left it out, it
// says so with the line's own words.
func (x *Expected) unexpected(what string, statement string, meaning string) {
	for _, r := range x.leftOut {
		if statement != "" && (r.Text == statement || strings.HasPrefix(r.Text, statement+" ")) && r.Look {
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
