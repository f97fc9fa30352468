package backend

import (
	"bytes"
	"crypto/sha1" // mysql_native_password
	"crypto/subtle"
	"crypto/tls"
	"io"
	"net"
	"slices"
	"strings"
)

const (
	mySQLNonce = "abcdefghijklmnopqrst"
	// mySQLGreeting is HandshakeV10 with the capabilities for protocol 4.1, TLS, a database and authentication plugins.
	mySQLGreeting = "\x0a8.0.0\x00\x01\x00\x00\x00abcdefgh\x00\x09\x8a\x21\x02\x00\x08\x00\x15" +
		"\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00ijklmnopqrst\x00mysql_native_password\x00"
	// mySQLTextType ends the description of a column of text.
	mySQLTextType = "\x0c\x21\x00\x01\x00\x00\x00\xfd\x00\x00\x00\x00\x00"
	mySQLOK       = "\x00\x00\x00\x02\x00\x00\x00"
	mySQLEOF      = "\xfe\x00\x00\x02\x00"
	mySQLQuit     = "\x01"
	mySQLQuery    = "\x03"
	// mySQLLoginHeader is the length of the fixed part of a login, and of a request for TLS.
	mySQLLoginHeader = 32
)

// mySQLConn exchanges packets of up to 255 bytes.
type mySQLConn struct {
	net.Conn
	sequence byte
}

// exchange sends some packets, and receives one.
func (c *mySQLConn) exchange(packets ...string) ([]byte, error) {
	for _, p := range packets {
		if _, err := c.Write(append([]byte{byte(len(p)), 0, 0, c.sequence}, p...)); err != nil {
			return nil, err
		}
		c.sequence++
	}
	var header [4]byte
	if _, err := io.ReadFull(c, header[:]); err != nil {
		return nil, err
	}
	c.sequence = header[3] + 1
	packet := make([]byte, int(header[0])|int(header[1])<<8)
	_, err := io.ReadFull(c, packet)
	return packet, err
}

// ServeMySQL handles one connection. It returns nil only if the client has quit properly.
func (d Database) ServeMySQL(conn net.Conn) error {
	c := &mySQLConn{Conn: conn}
	login, err := c.exchange(mySQLGreeting)
	if err == nil && len(login) == mySQLLoginHeader && d.TLS != nil {
		c.Conn = tls.Server(conn, d.TLS)
		login, err = c.exchange()
	}
	if err != nil {
		return err
	}
	if d.OnMySQLLogin != nil {
		d.OnMySQLLogin()
	}
	rest, known := bytes.CutPrefix(login[min(len(login), mySQLLoginHeader):], slices.Concat([]byte(databaseUser+"\x00\x14"), mySQLProof()))
	if withDatabase := len(login) > 0 && login[0]&8 != 0; !known || withDatabase && !bytes.HasPrefix(rest, []byte(databaseName+"\x00")) {
		_, err = c.exchange("\xff\x15\x04#28000Access denied")
		return err
	}
	if _, err := c.exchange(mySQLOK); err != nil {
		return err
	}
	readOnly := "0"
	if d.Replica {
		readOnly = "1"
	}
	command, err := c.exchange(mySQLResult([]string{"v"}, []string{readOnly})...)
	for err == nil && string(command) != mySQLQuit {
		command, err = c.exchange(d.mySQLResponse(string(command))...)
	}
	return err
}

// mySQLResponse has no rows for an unknown query.
func (d Database) mySQLResponse(command string) []string {
	for beginning, table := range d.MySQLTables {
		if strings.HasPrefix(command, mySQLQuery+beginning) {
			return mySQLResult(table[0], table[1:]...)
		}
	}
	return mySQLResult([]string{"v"})
}

// mySQLResult returns the packets of a table of text.
func mySQLResult(columns []string, rows ...[]string) []string {
	packets := []string{string([]byte{byte(len(columns))})}
	for _, name := range columns {
		packets = append(packets, mySQLStrings("def", "", "", "", name, "")+mySQLTextType)
	}
	packets = append(packets, mySQLEOF)

	for _, row := range rows {
		packets = append(packets, mySQLStrings(row...))
	}
	return append(packets, mySQLEOF)
}

// mySQLStrings puts its length before each value.
func mySQLStrings(values ...string) string {
	var encoded []byte
	for _, value := range values {
		encoded = append(append(encoded, byte(len(value))), value...)
	}
	return string(encoded)
}

// mySQLProof returns the response of mysql_native_password to the nonce.
func mySQLProof() []byte {
	once := sha1.Sum([]byte(databasePassword))
	twice := sha1.Sum(once[:])
	proof := sha1.Sum(append([]byte(mySQLNonce), twice[:]...))
	subtle.XORBytes(proof[:], proof[:], once[:])
	return proof[:]
}
