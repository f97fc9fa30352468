package main

import (
	"io/fs"
	"net/netip"
	"slices"
	"strings"
)

// setup is a way to balance the service. Each is a part of the benchmark.
type setup struct {
	// label precedes the scenarios in the report.
	label   string
	service netip.AddrPort
	isNAT   bool
	// edits has pairs of old and new text for the configuration files, which are written for direct routing over IPv4.
	edits []string
}

// mainPart has every row. The other parts have only those in which connection sync decides.
const mainPart = "failures"

var partNames = []string{mainPart, "nat", "ipv6"}

// plainChecks makes keepalived check the servers' own addresses.
var plainChecks = []string{"    connect_ip 192.0.2.100 \\\n    fwmark ${N} \\\n", "", "~SEQ(N, 21, 22) $CHECK_SERVICE", ""}

var setups = map[string]setup{
	mainPart: {service: netip.MustParseAddrPort("192.0.2.100:80")},
	"nat": {label: "with NAT, ", service: netip.MustParseAddrPort("192.0.2.100:80"), isNAT: true, edits: slices.Concat(plainChecks, []string{
		`"dr"`, `"nat"`,
		"lvs_method DR", "lvs_method NAT",
		"net.ipv4.conf.all.accept_local", "net.ipv4.ip_forward",
	})},
	"ipv6": {label: "with IPv6, ", service: netip.MustParseAddrPort("[2001:db8::100]:80"), edits: slices.Concat(plainChecks, []string{
		"https://192.0.2.", "https://192.0.2.", // the API stays
		`"192.0.2.100/24"`, `"fe80::33/64", "2001:db8::100/64"`,
		"192.0.2.100/24", "fe80::33/64\n2001:db8::100/64",
		"192.0.2.", "2001:db8::",
	})},
}

// eachFile visits the files of a configuration, with the edits of the setup.
func (s setup) eachFile(files fs.FS, visit func(path, text string) error) error {
	edits := strings.NewReplacer(s.edits...)
	return fs.WalkDir(files, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		text, err := fs.ReadFile(files, path)
		if err != nil {
			return err
		}
		return visit(path, edits.Replace(string(text)))
	})
}
