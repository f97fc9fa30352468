package provider

import (
	"fmt"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// defaultDirector is the name of the only director of a provider with an endpoint.
const defaultDirector = "default"

type providerModel struct {
	access
	Directors        types.Map    `tfsdk:"directors"`
	OnUnreachable    types.String `tfsdk:"on_unreachable"`
	OnUnmanaged      types.String `tfsdk:"on_unmanaged"`
	AdoptExisting    types.Bool   `tfsdk:"adopt_existing"`
	PlanID           types.String `tfsdk:"plan_id"`
	VerifyChanges    types.Bool   `tfsdk:"verify_changes"`
	WaitForDirectors types.String `tfsdk:"wait_for_directors"`
}

// defaultWait is how long an apply waits for a host that Terraform creates.
const defaultWait = 10 * time.Minute

// wait returns the value of wait_for_directors.
func (m providerModel) wait() (time.Duration, error) {
	if m.WaitForDirectors.IsUnknown() {
		return defaultWait, nil
	}
	if m.WaitForDirectors.IsNull() {
		for name := range m.Directors.Elements() {
			if !m.directorAttribute(name, "host_id").IsNull() {
				return defaultWait, nil
			}
		}
		return 0, nil
	}

	limit, err := time.ParseDuration(m.WaitForDirectors.ValueString())
	if err != nil || limit < 0 {
		return 0, fmt.Errorf(`wait_for_directors (LVS_WAIT_FOR_DIRECTORS) is %s: use a duration such as "10m"`, m.WaitForDirectors)
	}
	return limit, nil
}

func (m providerModel) directorAttribute(name, field string) types.String {
	v, _ := attribute.Entry(m.Directors, name).Attributes()[field].(types.String)
	return v
}

// director returns the entry of a director.
func (m providerModel) director(name string) access {
	of := func(field string) types.String { return m.directorAttribute(name, field) }
	return access{
		Endpoint: of("endpoint"), Token: of("token"), TokenFile: of("token_file"),
		CACertFile: of("ca_cert_file"), CACertPEM: of("ca_cert_pem"),
		ClientCertFile: of("client_cert_file"), ClientCertPEM: of("client_cert_pem"),
		ClientKeyFile: of("client_key_file"), ClientKeyPEM: of("client_key_pem"),
	}
}

// cluster returns the directors of a fully known configuration. settings are what all of their clients have in common.
func (m providerModel) cluster(lookup func(string) (string, bool), readFile func(string) ([]byte, error),
	settings client.Config,
) (*cluster.Cluster, error) {
	if err := m.fillFromEnvironment(lookup); err != nil {
		return nil, err
	}
	c, err := m.emptyCluster()
	if err != nil {
		return nil, err
	}

	entries, err := m.entries(lookup)
	if err != nil {
		return nil, err
	}
	c.Wait, err = m.wait()
	if err != nil {
		return nil, err
	}

	for name, own := range entries {
		d, err := m.connect(name, own, readFile, settings)
		if err != nil {
			return nil, err
		}

		// An unknown host_id means that the apply creates or replaces the host, so an agent that responds now is the old one.
		hostID := m.directorAttribute(name, "host_id")
		if hostID.IsUnknown() {
			present := d
			d = cluster.NewUndeterminedDirector(name)
			d.Replaced = present
		}
		d.HasHostID = !hostID.IsNull()
		c.Directors[name] = d
	}

	if err := c.CheckEndpointsDiffer(); err != nil {
		return nil, err
	}

	// A single endpoint implies nothing about partners.
	if len(entries) > 1 || len(m.Directors.Elements()) > 0 {
		c.Introduce()
	}
	return c, nil
}

// emptyCluster returns a cluster that has the provider's policies, but no directors yet.
func (m providerModel) emptyCluster() (*cluster.Cluster, error) {
	c := &cluster.Cluster{
		Directors:     map[string]*cluster.Director{},
		OnUnreachable: cluster.UnreachableIsError,
		OnUnmanaged:   cluster.UnmanagedPolicy(m.OnUnmanaged.ValueString()),
		AdoptExisting: m.AdoptExisting.ValueBool(),
		Verify:        attribute.BoolOr(m.VerifyChanges, true),
	}

	if !m.OnUnreachable.IsNull() {
		c.OnUnreachable = cluster.UnreachablePolicy(m.OnUnreachable.ValueString())
	}
	if c.OnUnreachable != cluster.UnreachableIsError && c.OnUnreachable != cluster.UnreachableIsWarning {
		return nil, fmt.Errorf(`on_unreachable (LVS_ON_UNREACHABLE) is %q: use "error" or "warn"`, string(c.OnUnreachable))
	}

	switch c.OnUnmanaged {
	case "", cluster.UnmanagedIsWarning, cluster.UnmanagedIsDrift, cluster.UnmanagedIsIgnored:
		return c, nil
	default:
		return nil, fmt.Errorf(`on_unmanaged (LVS_ON_UNMANAGED) is %q: use "warn", "drift" or "ignore"`, string(c.OnUnmanaged))
	}
}

// connect returns a director with its client, or an undetermined one while its endpoints or credentials are unknown.
func (m providerModel) connect(
	name string, own access, readFile func(string) ([]byte, error), settings client.Config,
) (*cluster.Director, error) {
	partnerEndpoint := m.directorAttribute(name, "partner_endpoint")
	if attribute.Entry(m.Directors, name).IsUnknown() || own.isUnknown(m.access) || partnerEndpoint.IsUnknown() {
		return cluster.NewUndeterminedDirector(name), nil
	}

	config, err := own.config(name, m.access, readFile)
	if err != nil {
		return nil, fmt.Errorf("director %s: %w", name, err)
	}
	config.Timeout = settings.Timeout
	config.UserAgent = settings.UserAgent
	config.Observe = settings.Observe
	config.UseProxy = true
	config.Dial = settings.Dial

	one, err := client.New(config)
	if err != nil {
		return nil, err
	}

	d := cluster.NewDirector(one)
	d.PartnerEndpoint = partnerEndpoint.ValueString()
	return d, nil
}
