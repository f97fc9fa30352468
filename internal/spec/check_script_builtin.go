package spec

import (
	"net/netip"
	"path"
	"regexp"
	"slices"
)

// LocalAddress is where the probes of a check script go by default.
func LocalAddress() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

// IsBuiltIn reports whether the script is a systemd unit or probes.
func (v *CheckScript) IsBuiltIn() bool { return v.Unit != "" || v.HasProbes() }

func (v *CheckScript) secrets() []secretField { return v.probeSecrets() }

func (v *CheckScript) validateBuiltIn(errs *FieldErrors) {
	kinds := v.probeKinds().configured()
	own := "unit"
	if v.Unit == "" {
		own = kinds[0].name
	} else {
		errs.unit(v.Unit)
	}

	for _, other := range []struct {
		name string
		set  bool
	}{
		{"command", len(v.Command) > 0}, {"content", v.Content != ""}, {"process", v.Process != ""}, {"file", v.File != ""},
		{"probes", v.Unit != "" && kinds != nil},
	} {
		if other.set {
			errs.add("/"+own, "a check script has %s or %s, not both: use two check scripts", own, other.name)
		}
	}

	for _, kind := range kinds {
		problems := kind.validate()
		switch {
		case kind.connects && kind.port == nil:
			problems.add("/port", "a port is required, because a check script has no real server: "+
				"set the port on which the local service listens")
		case !kind.connects && !kind.address.IsValid():
			problems.add("/address", "an address is required, because the director always responds to itself: set one such as the gateway's")
		}
		*errs = append(*errs, problems.Under("/"+kind.name)...)
	}
}

// unitName follows systemd.unit(5). A template without an instance is not a unit.
var unitName = regexp.MustCompile(`^[A-Za-z0-9:_.\\-]+(@[A-Za-z0-9:_.@\\-]+)?$`)

var unitTypes = []string{".service", ".socket", ".target", ".mount", ".automount", ".swap", ".device", ".path", ".timer", ".slice", ".scope"}

const maxUnitName = 255

func (e *FieldErrors) unit(name string) {
	switch suffix := path.Ext(name); {
	case len(name) > maxUnitName:
		e.add("/unit", "the name has %d bytes: systemd allows %d", len(name), maxUnitName)
	case !slices.Contains(unitTypes, suffix) && unitName.MatchString(name):
		e.add("/unit", "%q has no unit type: write %s.service", name, name)
	case !unitName.MatchString(name[:len(name)-len(suffix)]) || !slices.Contains(unitTypes, suffix):
		e.add("/unit", "%q is not the name of a systemd unit: write it as systemctl list-units shows it, such as haproxy.service", OneLine(name))
	}
}

// ValidUnit reports whether a check script accepts the name of a systemd unit.
func ValidUnit(name string) bool {
	var errs FieldErrors
	errs.unit(name)
	return errs == nil
}

// ProbesLoopback reports whether a probe of the script is known to go to the director itself.
func (v *CheckScript) ProbesLoopback() bool {
	return slices.ContainsFunc(v.probeKinds().configured(), func(k kindCheck) bool { return !k.address.IsValid() || k.address.IsLoopback() })
}

// probeOf returns a probe of the script that goes to one of some addresses, or "".
func (v *CheckScript) probeOf(vips []netip.Addr) (kind string, vip netip.Addr) {
	for _, k := range v.probeKinds().configured() {
		if slices.Contains(vips, k.address) {
			return k.name, k.address
		}
	}
	return "", netip.Addr{}
}

// probesOwnVIP explains why an instance cannot track a probe of its own VIP.
const probesOwnVIP = "check script %q probes %s, a VIP of VRRP instance %q, which tracks it. A backup does not have that " +
	"address, so the result says nothing about its own service: omit the address to probe 127.0.0.1"
