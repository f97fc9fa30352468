package machine

import (
	"fmt"
	"net/netip"
	"strings"
)

// RenameInterfaces renames eth0, eth1 and so on of a machine that Add has returned. Call it before the first boot.
func (m *Machine) RenameInterfaces(names ...string) { m.interfaceNames = names }

func (m *Machine) interfaceName(index int) string {
	if index < len(m.interfaceNames) {
		return m.interfaceNames[index]
	}
	return fmt.Sprintf("eth%d", index)
}

// setup returns the shell script that each boot begins with. It names the interfaces and, at the first boot, writes the
// files of the network manager.
func (m *Machine) setup() []byte {
	var script strings.Builder
	configure := networkdFile
	switch {
	case m.stock == nil:
		for i := range m.cables {
			fmt.Fprintf(&script, "ip link set vec%d name %s\n", i, m.interfaceName(i))
		}
	case m.stock.networkManager:
		configure = networkManagerFile
		script.WriteString(enableOnce("NetworkManager"))
	default:
		script.WriteString(enableOnce("systemd-networkd"))
	}
	for i, c := range m.cables {
		if len(c.addresses) > 0 {
			script.WriteString(configure(m.interfaceName(i), c.addresses))
		}
	}
	if m.cloudInit {
		script.WriteString(installSeed)
	}
	return []byte(script.String())
}

// enableOnce returns commands that enable a service, and add it to the boot in progress.
func enableOnce(service string) string {
	return fmt.Sprintf("systemctl --quiet is-enabled %[1]s || { systemctl enable %[1]s && systemctl --no-block start %[1]s; }\n", service)
}

func networkdFile(iface string, addresses []netip.Prefix) string {
	var text strings.Builder
	fmt.Fprintf(&text, "f=/etc/systemd/network/%[1]s.network\n[ -e $f ] || cat >$f <<'END'\n[Match]\nName=%[1]s\n\n[Network]\n", iface)
	for _, a := range addresses {
		fmt.Fprintf(&text, "Address=%s\n", a)
	}
	// No lab router sends advertisements, and waiting for one delays network-online.target by over ten seconds.
	return text.String() + "IPv6AcceptRA=no\nEND\n"
}

func networkManagerFile(iface string, addresses []netip.Prefix) string {
	var text strings.Builder
	fmt.Fprintf(&text, "f=/etc/NetworkManager/system-connections/%[1]s.nmconnection\n[ -e $f ] || install -m 600 /dev/stdin $f <<'END'\n"+
		"[connection]\nid=%[1]s\ntype=ethernet\ninterface-name=%[1]s\n", iface)
	for _, section := range []string{"ipv4", "ipv6"} {
		fmt.Fprintf(&text, "[%s]\n", section)
		method, count := "disabled", 0
		for _, a := range addresses {
			if a.Addr().Is4() == (section == "ipv4") {
				method, count = "manual", count+1
				fmt.Fprintf(&text, "address%d=%s\n", count, a)
			}
		}
		fmt.Fprintf(&text, "method=%s\n", method)
	}
	return text.String() + "END\n"
}
