package peers

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Directory knows where the other directors are, and how to connect to them.
type Directory struct {
	store  *store.Store
	config func() *config.Config
	dial   client.DialFunc
	log    *slog.Logger

	configured *store.Ledger[configuredPartner]
	// last is the content of configured, so that no reader waits behind a write to a stalled disk.
	last atomic.Pointer[[]configuredPartner]
	// storing keeps last and configured equal when writes are concurrent.
	storing longlock.Mutex

	mu      sync.Mutex
	clients map[string]cachedClient
}

// configuredPartner is another director as Terraform has named it.
type configuredPartner struct {
	Name     string `json:"name"`
	Endpoint string `json:"endpoint"`
}

// NewDirectory returns a Directory. current returns the latest configuration. dial is that of client.Config.
func NewDirectory(s *store.Store, current func() *config.Config, dial client.DialFunc, log *slog.Logger) *Directory {
	return &Directory{
		store:      s,
		config:     current,
		dial:       dial,
		log:        log,
		configured: store.LedgerOf[configuredPartner](s, "partners"),
		clients:    map[string]cachedClient{},
	}
}

// Told returns the directors that Terraform has named. It is never nil.
func (p *Directory) Told() spec.Partners {
	if p.last.Load() == nil {
		entries, err := p.configured.Entries()
		if err != nil {
			p.log.Error("cannot read the stored endpoints of the other directors", "error", err)
		}
		p.last.CompareAndSwap(nil, &entries)
	}

	all := spec.Partners{}
	for _, e := range *p.last.Load() {
		all[e.Name] = e.Endpoint
	}
	return all
}

// Tell replaces the directors that Terraform has named.
func (p *Directory) Tell(configured spec.Partners) error {
	var entries []configuredPartner
	for name, endpoint := range configured {
		entries = append(entries, configuredPartner{name, endpoint})
	}
	slices.SortFunc(entries, func(a, b configuredPartner) int { return cmp.Compare(a.Name, b.Name) })

	p.storing.Lock()
	defer p.storing.Unlock()

	if err := p.configured.Set(entries...); err != nil {
		return err
	}
	p.last.Store(&entries)

	// A director that has left the cluster never catches up.
	return p.Forget(slices.DeleteFunc(p.store.Desired().MissedChanges(), func(m spec.MissedChange) bool {
		return configured[m.Director] != ""
	}))
}

// Forget drops changes that other directors no longer lack, unless Terraform has replaced them since.
func (p *Directory) Forget(settled []spec.MissedChange) error {
	_, err := p.store.Update(func(d spec.Desired) ([]spec.Change, error) {
		same := slices.DeleteFunc(slices.Clone(settled), func(m spec.MissedChange) bool { return !spec.Equal(d.Missed[m.ID()], m) })
		return spec.MissedChanges{Forget: same}.Changes(d), nil
	})
	return err
}

// Known returns the directors in agent.hcl, or else those that Terraform has named.
func (p *Directory) Known() spec.Partners { return Known(p.config(), p.Told()) }

// Open returns a client that can only read. It is the same one as long as the endpoint and the credentials are.
func (p *Directory) Open(name, endpoint string) (Director, error) {
	access, err := ReadAccess(p.config(), name, endpoint)
	if err != nil {
		return nil, err
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if k, known := p.clients[name]; known && k.uses(access) {
		return k, nil
	}

	access.Dial = p.dial
	c, err := client.New(access)
	if err != nil {
		return nil, err
	}

	p.clients[name] = cachedClient{c, access, p} // the connections of its predecessor time out
	return p.clients[name], nil
}

// Close closes the idle connections.
func (p *Directory) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, k := range p.clients {
		k.Close()
	}
}

// cachedClient is a client that its directory reuses.
type cachedClient struct {
	*client.Client
	access    client.Config
	directory *Directory
}

// uses reports whether the client was built from the same settings. It is not after a certificate has been renewed.
func (k cachedClient) uses(c client.Config) bool {
	sameRoute := k.access.Endpoint == c.Endpoint && k.access.UseProxy == c.UseProxy
	sameTrust := k.access.SystemCAs == c.SystemCAs && bytes.Equal(k.access.CACert, c.CACert)

	return sameRoute && sameTrust && bytes.Equal(k.access.ClientCert, c.ClientCert)
}

func (k cachedClient) discard() {
	k.Close()
	k.directory.mu.Lock()
	defer k.directory.mu.Unlock()
	delete(k.directory.clients, k.Name())
}

// Witness requests that another director connect to endpoints that this one holds. The error is a reason for an operator.
func (p *Directory) Witness(ctx context.Context, name string, r spec.WitnessRequest) (spec.WitnessReport, error) {
	d, err := p.Open(name, p.Known()[name])
	if err != nil {
		return spec.WitnessReport{}, err
	}

	report, err := d.(cachedClient).Witness(ctx, r)
	release(d, err)

	switch {
	case client.IsUnreachable(err):
		return report, errors.New("it cannot be reached")
	case err != nil:
		return report, errors.New(reason(err))
	}
	return report, nil
}

// RequestReview has another director compare itself with the others. It ignores errors, because the caller repeats it.
func (p *Directory) RequestReview(ctx context.Context, name string) {
	_ = p.DeliverReview(ctx, name)
}
