package discovery

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/netip"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const fileFormat = `write JSON such as [{"targets": ["192.0.2.21:80"]}]`

// targetGroup is an element of a file in Prometheus's file_sd format. Its YAML form is not supported, because half of a YAML
// list is a valid list.
type targetGroup struct {
	Targets []target          `json:"targets"`
	Labels  map[string]string `json:"labels"`
}

type target netip.AddrPort

// invalidTargetError is the text of a target that is no address with a port.
type invalidTargetError string

func (e invalidTargetError) Error() string {
	return fmt.Sprintf("%.80q is not an IP address with a port: write 192.0.2.21:80 or [2001:db8::1]:80", string(e))
}

func (t *target) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	var text string
	if err := json.UnmarshalDecode(dec, &text); err != nil {
		return err
	}

	address, err := netip.ParseAddrPort(text)
	if err != nil || address.Addr().Zone() != "" {
		return invalidTargetError(text)
	}
	*t = target(address)
	return nil
}

func (s Sources) readFile(rule *spec.Discovery) (servers, error) {
	data, err := s.ReadFile(rule.File, spec.MaxDiscoveryFile+1)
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

	var groups []targetGroup
	if err := json.Unmarshal(data, &groups, json.RejectUnknownMembers(true)); err != nil {
		return nil, withLine(data, err)
	}

	found := servers{}
	for _, group := range groups {
		for _, t := range group.Targets {
			found[netip.AddrPort(t)] = newServer(rule.Weight)
		}
	}
	return found, nil
}

// withLine explains a decoding error. It quotes nothing but a target, since the file may be one with other contents.
func withLine(data []byte, err error) error {
	var offset int64
	problem := "invalid JSON: " + fileFormat
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		offset = syntax.ByteOffset
	} else if semantic, ok := errors.AsType[*json.SemanticError](err); ok {
		offset = semantic.ByteOffset
		problem = "unexpected key or value: " + fileFormat
	}

	if invalid, ok := errors.AsType[invalidTargetError](err); ok {
		problem = invalid.Error()
	} else if errors.Is(err, io.ErrUnexpectedEOF) {
		offset = int64(len(bytes.TrimRight(data, " \t\n")))
		problem = "the file is incomplete: write a temporary file, and rename it"
	}

	beforeError := data[:min(offset, int64(len(data)))]
	return fmt.Errorf("line %d: %s", 1+bytes.Count(beforeError, []byte("\n")), problem)
}
