package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor/internal/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// survey is the host's firewall, and what the director needs from it.
type survey struct {
	*firewall.Host
	flows []flow
	// misplaced has the macvlans that firewalld blocks in its default zone. Their flows are those of the parent's zone.
	misplaced map[string]zoneChange
}

type zoneChange struct{ from, to string }

func (d *Director) surveyFirewall(ctx context.Context) (*survey, error) {
	if d.Own == nil {
		return &survey{}, nil // agent_down reports it
	}
	if d.Run == nil {
		return nil, errors.New("the firewall's rules cannot be read")
	}
	rules, err := firewall.Read(ctx, d.Run)
	if err != nil {
		return nil, fmt.Errorf("read the firewall's rules: %w", err)
	}
	if rules.Empty() {
		return &survey{}, nil
	}
	routes, err := readHostRoutes()
	if err != nil {
		return nil, err
	}
	return newSurvey(rules, d.flows(routes)), nil
}

func newSurvey(rules *firewall.Host, flows []flow) *survey {
	s := &survey{Host: rules, flows: flows, misplaced: map[string]zoneChange{}}
	for _, f := range flows {
		if change, ok := s.wrongZone(f); ok {
			s.misplaced[f.packet.In] = change
		}
	}
	return s
}

// blocks returns the rules that drop a packet of a flow, once its interface is in the right zone.
func (s *survey) blocks(f flow, p firewall.Packet) []firewall.Block {
	if _, moves := s.misplaced[p.In]; moves {
		p.In = f.parent
	}
	return s.Blocks(p)
}

// blockage collects what the firewall drops of one object.
type blockage struct {
	object   spec.Subject
	problems []string
	advice   firewall.Advice
}

type blockages []*blockage

func (all *blockages) add(object spec.Subject, problem string, advice firewall.Advice) {
	if len(*all) == 0 || (*all)[len(*all)-1].object != object { // an object's flows are adjacent
		*all = append(*all, &blockage{object: object})
	}
	b := (*all)[len(*all)-1]
	if !slices.Contains(b.problems, problem) {
		b.problems = append(b.problems, problem)
	}
	b.advice.Add(advice)
}

func (all blockages) warnings() (found spec.Warnings) {
	for _, b := range all {
		found = append(found, spec.Warning{Object: b.object, Message: strings.Join(b.problems, "\n"), Fix: b.advice.String()})
	}
	return found
}

func drops(b firewall.Block, what, effect string) string {
	return fmt.Sprintf("the firewall (%s) drops %s, so %s", b, what, effect)
}
