package conntable

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"io"
	"iter"
	"net/netip"
	"strconv"
	"time"
)

// The columns of the table. A port follows each address.
const (
	protocolColumn = 0
	clientColumn   = 1
	virtualColumn  = 3
	serverColumn   = 5
	stateColumn    = 7
	originColumn   = 8
	expiresColumn  = 9
)

// row has the columns of a line. They are valid until the next line is read.
type row [expiresColumn + 1][]byte

// Parse returns the entries of a table, and skips all other lines.
//
// A busy director reads hundreds of entries per second, so an IPv4 entry allocates nothing.
func Parse(table io.Reader) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		known := names{}
		var r row
		for lines := bufio.NewScanner(table); lines.Scan(); {
			r.split(lines.Bytes())
			if e, wellFormed := r.entry(known); wellFormed && !yield(e) {
				return
			}
		}
	}
}

// split fills the columns. Those that the line lacks are empty.
func (r *row) split(line []byte) {
	for i := range r {
		r[i], line, _ = bytes.Cut(bytes.TrimLeft(line, " "), []byte(" "))
	}
}

func (r *row) entry(known names) (_ Entry, wellFormed bool) {
	seconds, err := strconv.ParseUint(string(r[expiresColumn]), 10, 32)
	if err != nil {
		return Entry{}, false
	}

	e := Entry{
		Protocol: known.intern(r[protocolColumn]),
		Client:   r.endpoint(clientColumn),
		Virtual:  r.endpoint(virtualColumn),
		Server:   r.endpoint(serverColumn),
		State:    known.intern(r[stateColumn]),
		Local:    string(r[originColumn]) == "LOCAL",
		Expires:  time.Duration(seconds) * time.Second,
	}
	return e, e.Client.IsValid() && e.Virtual.IsValid() && e.Server.IsValid()
}

// endpoint reads an address and its port as the kernel prints them. It returns the zero value for anything else.
func (r *row) endpoint(column int) netip.AddrPort {
	var port [2]byte
	if !decodeHex(port[:], r[column+1]) {
		return netip.AddrPort{}
	}

	var ipv4 [4]byte
	if decodeHex(ipv4[:], r[column]) {
		return netip.AddrPortFrom(netip.AddrFrom4(ipv4), binary.BigEndian.Uint16(port[:]))
	}

	ipv6, err := netip.ParseAddr(string(r[column]))
	if err != nil {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(ipv6, binary.BigEndian.Uint16(port[:]))
}

// decodeHex reports whether the digits fill the number exactly.
func decodeHex(number, digits []byte) bool {
	if len(digits) != hex.EncodedLen(len(number)) {
		return false
	}
	_, err := hex.Decode(number, digits)
	return err == nil
}

// names has one copy of each protocol's and state's name.
type names map[string]string

func (n names) intern(text []byte) string {
	name, found := n[string(text)]
	if !found {
		name = string(text)
		n[name] = name
	}
	return name
}
