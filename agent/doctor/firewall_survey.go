package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// survey is the host's firewall, and what the director needs from it.
type survey struct {
	*firewall.Host
	flows []flows.Flow
	// misplaced has the macvlans that firewalld blocks in its default zone. Their flows are those of the parent's zone.
	misplaced map[string]zoneChange
	// conntrackFix is set if net.ipv4.vs.conntrack is off although the configuration enables it.
	conntrackFix string
}

type zoneChange struct{ from, to string }

func (d *Director) surveyFirewall(ctx context.Context) (*survey, error) {
	if d.Own == nil {
		return &survey{}, nil // agent_down reports it
	}

	rules, err := firewall.Read(ctx, d.Run, firewall.AllSets)
	if err != nil {
		return nil, fmt.Errorf("read the firewall's rules: %w", err)
	}
	if rules.Empty() {
		return &survey{}, nil
	}

	routes, err := flows.ReadRoutes()
	if err != nil {
		return nil, err
	}

	needs := flows.Director{
		Desired:    d.Desired,
		Interfaces: d.Status.Facts.Interfaces,
		Routes:     routes,
		Partners:   d.PartnerEndpoints,
		Listen:     d.Listen,
		Tracks:     d.Status.IPVSSettings.Sysctls["net.ipv4.vs.conntrack"] != 0,
		Translates: d.translates(),
	}
	needs.Desired.BGPPeers = spec.Specs(d.Own.BGPPeers)
	s := newSurvey(rules, needs.All())
	if !needs.Tracks && isOn(d.configuredSysctls().Conntrack) {
		s.conntrackFix = "net.ipv4.vs.conntrack is 0, which is drift from conntrack = true in lvs_ipvs_settings: " + d.driftFix()
	}
	return s, nil
}

func newSurvey(rules *firewall.Host, needed []flows.Flow) *survey {
	needed = slices.DeleteFunc(slices.Clone(needed), func(f flows.Flow) bool { return f.AnyPort && !f.OnlyParentIsOpen(rules) })

	s := &survey{Host: rules, flows: needed, misplaced: map[string]zoneChange{}}
	for _, f := range needed {
		if change, ok := s.wrongZone(f); ok {
			s.misplaced[f.Packet.In] = change
		}
	}
	return s
}

// blocks returns the rules that drop a packet of a flow, once its interface is in the right zone.
func (s *survey) blocks(f flows.Flow, p firewall.Packet) []firewall.Block {
	if _, moves := s.misplaced[p.In]; moves {
		p.In = f.Parent
	}
	return s.Blocks(p)
}

// blockage collects the traffic of one object that the firewall drops.
type blockage struct {
	object   spec.Subject
	problems []string
	advice   firewall.Advice
}

type blockages []*blockage

func (all *blockages) add(object spec.Subject, problem string, advice firewall.Advice) {
	if len(*all) == 0 || (*all)[len(*all)-1].object != object { // related flows are adjacent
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

// inFirewall returns the find function of a cause that depends only on the firewall.
func inFirewall(find func(*survey) spec.Warnings) func(context.Context, *Director) (spec.Warnings, error) {
	return func(_ context.Context, d *Director) (spec.Warnings, error) {
		s, err := d.firewall()
		if err != nil {
			return nil, err
		}
		return find(s), nil
	}
}
