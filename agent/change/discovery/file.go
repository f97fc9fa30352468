package discovery

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const fileFormat = `write JSON such as [{"targets": ["192.0.2.21:80"]}]`

// targetGroup is an element of a file in Prometheus's file_sd format. Its YAML form is not supported, because half of a YAML
// list is a valid list.
type targetGroup struct {
	Targets []target       `json:"targets"`
	Labels  jsontext.Value `json:"labels"` // ignored
}

// target is an entry of a group. It accepts every JSON value, so that a malformed one does not invalidate the others.
type target struct {
	text     string
	isString bool
	// end is the entry's last offset in the file.
	end int64
}

func (t *target) UnmarshalJSONFrom(dec *jsontext.Decoder) (err error) {
	t.isString = dec.PeekKind() == '"'
	if t.isString {
		err = json.UnmarshalDecode(dec, &t.text)
	} else {
		err = dec.SkipValue()
	}

	t.end = dec.InputOffset()
	return err
}

func (t *target) address() (netip.AddrPort, error) {
	const fix = `write "192.0.2.21:80" or "[2001:db8::1]:80"`
	if !t.isString {
		return netip.AddrPort{}, errors.New("the target is not a string: " + fix)
	}

	address, err := netip.ParseAddrPort(t.text)
	if err != nil || address.Addr().Zone() != "" {
		return netip.AddrPort{}, fmt.Errorf("%.80q is not an IP address with a port: %s", t.text, fix)
	}
	return address, nil
}

func (s Sources) lookupFile(rule *spec.Discovery) listing {
	data, err := s.readText(rule.File)
	if err != nil {
		return listing{err: err}
	}

	var groups []targetGroup
	if err := json.Unmarshal(data, &groups, json.RejectUnknownMembers(true), jsontext.AllowInvalidUTF8(true)); err != nil {
		return listing{err: withLine(data, err)}
	}

	found := listing{servers: servers{}}
	line, counted := 1, int64(0)
	for _, group := range groups {
		for _, t := range group.Targets {
			line += bytes.Count(data[counted:t.end], []byte("\n"))
			counted = t.end

			switch address, err := t.address(); {
			case err == nil:
				found.servers[address] = newServer(rule.Weight)
			case len(found.rejected) == spec.MaxDiscovered:
				return listing{err: errTooMany}
			default:
				found.rejected = append(found.rejected, fmt.Sprintf("line %d: %v", line, err))
			}
		}
	}
	return found
}

func (s Sources) readText(path string) ([]byte, error) {
	data, err := s.ReadFile(path, spec.MaxDiscoveryFile+1)
	if err != nil {
		return nil, err
	}
	if len(data) > spec.MaxDiscoveryFile {
		return nil, fmt.Errorf("the file exceeds the limit of %d MiB", spec.MaxDiscoveryFile>>20)
	}

	data, err = textfile.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, fileFormat)
	}
	return data, nil
}

// withLine explains a decoding error. It quotes nothing, since the file may be one with other contents.
func withLine(data []byte, err error) error {
	var offset int64
	problem := "invalid JSON: " + fileFormat
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		offset = syntax.ByteOffset
	} else if semantic, ok := errors.AsType[*json.SemanticError](err); ok {
		offset = semantic.ByteOffset
		problem = "unexpected key or value: " + fileFormat
	}

	if errors.Is(err, io.ErrUnexpectedEOF) {
		offset = int64(len(bytes.TrimRight(data, " \t\n")))
		problem = "the file is incomplete: write a temporary file, and rename it"
	}

	beforeError := data[:min(offset, int64(len(data)))]
	return fmt.Errorf("line %d: %s", 1+bytes.Count(beforeError, []byte("\n")), problem)
}
