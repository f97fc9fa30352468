package session

import (
	"strings"
	"testing"
)

const (
	openFields       = "01 04 fde8 005a c0000201 "
	usedCapabilities = " 0104 00010001 4104 0000fde8"
	extendedOpen     = openFields + "ff ff 000f 02 000c" + usedCapabilities
)

func TestValidOpenIsAccepted(t *testing.T) {
	for name, open := range map[string]string{
		"extended parameters":             extendedOpen,
		"extended, any one-octet length":  openFields + "01 ff 000f 02 000c" + usedCapabilities,
		"extended, two parameters":        openFields + "ff ff 0012 02 0006 0104 00010001 02 0006 4104 0000fde8",
		"extended, over 255 octets":       openFields + "ff ff 0110 02 010d f0ff" + strings.Repeat("00", 255) + usedCapabilities,
		"not extended, 255 octets":        openFields + "ff 02fd f0ef" + strings.Repeat("00", 239) + usedCapabilities,
		"software version without length": openFields + "13 0211 4b03 465252" + usedCapabilities,
		"empty unused capabilities":       openFields + "16 0214 4000 4500 4900 0500" + usedCapabilities,
	} {
		run(t, name, func(t *testing.T) { establish(t, open) })
	}
}

func TestTruncatedParametersAreRejected(t *testing.T) {
	for _, parameters := range []string{"01", "ff ff 00", "ff ff 0004 02", "ff ff 0003 02 0001", "04 0202 f001"} {
		run(t, parameters, func(t *testing.T) {
			r := connect(t)
			r.send(openFields + parameters)
			r.expect("03 0200")
		})
	}
}
