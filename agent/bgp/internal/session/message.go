package session

import (
	"errors"
	"fmt"
	"io"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
)

// Notification is a NOTIFICATION message that closes a session (RFC 4271 §4.5).
type Notification struct {
	Code, Subcode uint8
	Data          []byte
	// Received means that the router sent it.
	Received bool
	// Detail describes the router's mistake. It is not sent.
	Detail string
}

// Received converts a router's message.
func Received(body *bgp.BGPNotification) *Notification {
	return &Notification{Code: body.ErrorCode, Subcode: body.ErrorSubcode, Data: body.Data, Received: true}
}

func (n *Notification) Error() string {
	direction := "sent"
	if n.Received {
		direction = "received"
	}

	text := fmt.Sprintf("%s notification %s", direction, bgp.NewNotificationErrorCode(n.Code, n.Subcode))
	if n.Detail != "" {
		text += ": " + n.Detail
	}
	return text
}

// Communication returns the text that an operator attached to a shutdown or reset (RFC 9003), or "". It is untrusted.
func (n *Notification) Communication() string {
	administrative := n.Subcode == bgp.BGP_ERROR_SUB_ADMINISTRATIVE_SHUTDOWN || n.Subcode == bgp.BGP_ERROR_SUB_ADMINISTRATIVE_RESET
	if n.Code != bgp.BGP_ERROR_CEASE || !administrative {
		return ""
	}

	// The first octet is the length of the text.
	if len(n.Data) == 0 || int(n.Data[0]) >= len(n.Data) {
		return ""
	}
	return string(n.Data[1:][:n.Data[0]])
}

// protocolError converts an error of the decoder to the notification that reports it.
func protocolError(err error) error {
	if bad, ok := errors.AsType[*bgp.MessageError](err); ok {
		return &Notification{Code: bad.TypeCode, Subcode: bad.SubTypeCode, Data: bad.Data, Detail: bad.Message}
	}
	return err
}

// Read reads a message. It skips the body of an UPDATE, so a router's routes cost no memory, and a malformed one
// cannot close the session.
func Read(r io.Reader) (*bgp.BGPMessage, error) {
	var head [bgp.BGP_HEADER_LENGTH]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	var header bgp.BGPHeader
	if err := header.DecodeFromBytes(head[:]); err != nil {
		return nil, protocolError(err)
	}

	length := int(header.Len) - len(head)
	if header.Type == bgp.BGP_MSG_UPDATE {
		_, err := io.CopyN(io.Discard, r, int64(length))
		return &bgp.BGPMessage{Header: header}, err
	}

	body := make([]byte, length)
	if _, err := io.ReadFull(r, body); err != nil {
		return nil, err
	}

	if header.Type == bgp.BGP_MSG_OPEN && length > openFixedLength {
		open, err := decodeOpen(body)
		return &bgp.BGPMessage{Header: header, Body: open}, protocolError(err)
	}
	message, err := bgp.ParseBGPBody(&header, body)
	return message, protocolError(err)
}

// Write writes a message.
func Write(w io.Writer, message *bgp.BGPMessage) error {
	data, err := message.Serialize()
	if err == nil {
		_, err = w.Write(data)
	}
	return err
}
