package convertedtest

import (
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived"
)

// sample is the keepalived.conf of each director, and what it was converted to.
type sample struct {
	name      string
	directors []string
	texts     map[string]string // by director
	result    *keepalived.Result
}

const samplesDir = "../../../../agent/keepalived/testdata"

// pace matches TODOs about how soon a failure is detected. The test compares only settled states.
var pace = regexp.MustCompile(`^(it runs every|all checks of a server have one interval)`)

// samples returns the samples that convert without manual decisions. The test adds any program blocks to agent.hcl itself.
func samples(t *testing.T) (all []*sample) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(samplesDir, "*.conf"))
	if err != nil {
		t.Fatal(err)
	}
	inputs := map[string][]keepalived.Input{}
	for _, file := range files {
		name, director, _ := strings.Cut(strings.TrimSuffix(filepath.Base(file), ".conf"), ".")
		inputs[name] = append(inputs[name], keepalived.Input{Director: director, File: file})
	}
	for _, name := range slices.Sorted(maps.Keys(inputs)) {
		result, err := keepalived.Convert(inputs[name])
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(result.Remarks, func(r keepalived.Remark) bool {
			return r.Look && !programPath.MatchString(r.Text) && !pace.MatchString(r.Detail)
		}) {
			continue
		}
		s := &sample{name: name, directors: result.Directors, texts: map[string]string{}, result: result}
		for i, director := range result.Directors {
			text, err := os.ReadFile(inputs[name][min(i, len(inputs[name])-1)].File)
			if err != nil {
				t.Fatal(err)
			}
			s.texts[director] = string(text)
		}
		all = append(all, s)
	}
	return all
}

// find returns the first group of each match in the files of all directors, each once.
func (s *sample) find(pattern string) (found []string) {
	for _, director := range s.directors {
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(s.texts[director], -1) {
			if !slices.Contains(found, match[1]) {
				found = append(found, match[1])
			}
		}
	}
	return found
}

// interfaces returns the interfaces that a director needs.
func (s *sample) interfaces() []string {
	return s.find(`(?m)(?:^\s*interface|^\s*lvs_sync_daemon|\bdev)\s+(\w+)`)
}

// checked returns where health checks connect to, the sorry servers last.
func (s *sample) checked() (all []netip.AddrPort) {
	ports := s.find(`connect_port\s+(\d+)`)
	for _, server := range append(s.find(`real_server\s+(\S+\s+\d+)`), s.find(`sorry_server\s+(\S+\s+\d+)`)...) {
		address, port, _ := strings.Cut(server, " ")
		if len(ports) > 0 {
			port = ports[0]
		}
		if port != "0" {
			all = append(all, netip.MustParseAddrPort(net.JoinHostPort(address, port)))
		}
	}
	return all
}

// dying returns the first real server of each virtual server that is checked there.
func (s *sample) dying() (all []netip.AddrPort) {
	checked := s.checked()
	for _, service := range strings.Split(s.texts[s.directors[0]], "\nvirtual_server ")[1:] {
		if !regexp.MustCompile(`_(CHECK|GET) \{`).MatchString(service) {
			continue
		}
		first := regexp.MustCompile(`real_server\s+(\S+)`).FindStringSubmatch(service)
		i := slices.IndexFunc(checked, func(at netip.AddrPort) bool { return at.Addr().String() == first[1] })
		if i >= 0 && !slices.Contains(all, checked[i]) {
			all = append(all, checked[i])
		}
	}
	return all
}

// follows reports whether convert makes a service exist only on the active director.
func (s *sample) follows() bool {
	return slices.ContainsFunc(s.result.Remarks, func(r keepalived.Remark) bool {
		return strings.Contains(r.Detail, "only the active director has it")
	})
}
