package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench/vms"
)

// site is a pair of directors with one program, and two backends.
type site struct {
	*vms.Site
	setup
	program  program
	backends []*backend
}

// newSite returns a site on which the program is installed. The caller must call close.
func newSite(ctx context.Context, p program, how setup) (*site, error) {
	booted, err := vms.Boot(ctx)
	if err != nil {
		return nil, err
	}
	s := &site{Site: booted, setup: how, program: p}
	if err := s.populate(ctx); err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

func (s *site) populate(ctx context.Context) error {
	for i := range 2 {
		host, err := s.Network.AddHost(fmt.Sprintf("rs%d", i+1), vms.Addresses(21+i)...)
		if err != nil {
			return err
		}
		b := &backend{setup: s.setup, host: host}
		s.backends = append(s.backends, b)
		if err := errors.Join(b.receiveClients(ctx), b.start(ctx)); err != nil {
			return err
		}
	}
	return s.program.install(ctx, s)
}

func (s *site) close() (err error) {
	for _, b := range s.backends {
		err = errors.Join(err, b.stop())
	}
	return errors.Join(err, s.Close())
}

// logs returns the end of the program's journal on each director that is running.
func (s *site) logs(ctx context.Context) (text string) {
	for _, d := range s.Directors {
		journal, _ := d.Output(ctx, "journalctl", "--no-pager", "--lines=40", "--unit="+s.program.String())
		text += journal
	}
	return text
}

// awaitNormal returns when only d1 has the VIP, and both directors send clients to both backends.
func (s *site) awaitNormal(ctx context.Context) error {
	if err := s.AwaitHolder(ctx, vms.D1, s.service.Addr()); err != nil {
		return err
	}
	return vms.Await(ctx, func() error {
		for _, d := range s.Directors {
			script := fmt.Sprintf(`ipvsadm -Ln -t '%s' | awk '/Route|Masq/ && $4 > 0 { n++ } END { exit n != %d }'`, s.service, len(s.backends))
			if _, err := vms.Shell(ctx, d, script); err != nil {
				return fmt.Errorf("%s does not use every backend: %w", d.Name(), err)
			}
		}
		return s.servedBy(ctx, len(s.backends))
	})
}

// servedBy returns an error unless a sample of requests succeeds, and reaches exactly so many backends.
func (s *site) servedBy(ctx context.Context, backends int) error {
	const sample = 30 // a hash sends so many to one backend too rarely to matter
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	responses, err := traffic.Ask(ctx, s.Client, s.service, sample)
	if err == nil && len(responses) != backends {
		return fmt.Errorf("the responses by backend are %v, want %d backends", responses, backends)
	}
	return err
}
