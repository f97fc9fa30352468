package soak

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

// checker checks the rules on the site.
type checker struct {
	site  *site
	rules []rule

	mu       sync.Mutex
	findings []Finding
}

func newChecker(s *site) *checker { return &checker{site: s, rules: rules()} }

// begin records the steps of the round that begins.
func (r *checker) begin(round []Step) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.site.round = round
}

func (r *checker) addFinding(rule, what string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.findings = append(r.findings, Finding{Rule: rule, What: what})
	r.site.progress("BROKEN: %s: %s", rule, what)
}

func (r *checker) found() []Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.findings
}

// checkInterval is the time between two observations of the site.
const checkInterval = 50 * time.Millisecond

// tookLonger reports whether something that was seen from one observation to another took longer than allowed.
func (s *site) tookLonger(d, may time.Duration) bool { return d > may+2*checkInterval }

// watch observes the site until ctx is canceled.
func (r *checker) watch(ctx context.Context) {
	reported := map[string]string{}
	for ctx.Err() == nil {
		m := observation{holders: map[netip.Addr][]string{}, responses: map[string]int{}}
		for _, host := range []string{d1, d2, third} {
			addresses, err := r.site.hosts[host].AllAddresses()
			if err != nil {
				r.site.progress("%v", err)
			}
			for _, a := range addresses {
				m.holders[a.Addr()] = append(m.holders[a.Addr()], host)
			}
		}
		for name, probe := range r.site.probes {
			for n := range maps.Values(probe.Answers()) {
				m.responses[name] += n
			}
		}
		m.at = r.site.clock.Now()
		for _, v := range virtualRouters() {
			if on := strings.Join(m.holders[v.address.Addr()], ", "); on != reported[v.name] {
				reported[v.name] = on
				r.site.progress("%s is on %s", v.name, cmp.Or(on, "no host"))
			}
		}
		for _, rule := range r.rules {
			if rule.watch != nil {
				if what := rule.watch(r.site, m); what != "" {
					r.addFinding(rule.name, what)
				}
			}
		}
		time.Sleep(checkInterval)
	}
}

func (m observation) has(a netip.Addr, host string) bool { return slices.Contains(m.holders[a], host) }

// awaitRecovery waits until the site has reached the desired state or the timeout expires, and returns the elapsed time.
// Writes are paused meanwhile.
func (r *checker) awaitRecovery(ctx context.Context) (took time.Duration) {
	began := r.site.clock.Now()
	for _, name := range directors() {
		w := r.site.directors[name].writer
		w.mu.Lock()
		defer w.mu.Unlock()
	}
	if r.site.terraform.applies > 0 {
		if err := r.site.terraform.finish(ctx); err != nil {
			r.addFinding("terraform", err.Error())
		}
		began = r.site.clock.Now()
	}
	for _, rule := range r.rules {
		if rule.settles == nil {
			continue
		}
		what := rule.settles(ctx, r.site)
		for what != "" && ctx.Err() == nil && r.site.clock.Now()-began < recovery {
			r.site.clock.Sleep(ctx, 5*checkInterval)
			what = rule.settles(ctx, r.site)
		}
		if what != "" && ctx.Err() == nil {
			r.addFinding(rule.name, what)
		}
	}
	took = r.site.clock.Now() - began
	for _, rule := range r.rules {
		if rule.rests != nil {
			for _, what := range rule.rests(ctx, r.site) {
				r.addFinding(rule.name, what)
			}
		}
	}
	return took
}

func (r *checker) report(report *Report) {
	r.mu.Lock()
	defer r.mu.Unlock()
	report.Findings, report.Lost, report.Largest, report.Logs = r.findings, r.site.clock.Lost(), map[string]string{}, map[string]string{}
	for name, f := range r.site.largest {
		report.Largest[name] = f.String()
	}
	if len(report.Findings) > 0 {
		for name, d := range r.site.directors {
			report.Logs[name] = d.Log()
		}
	}
}
