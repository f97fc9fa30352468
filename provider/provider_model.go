package provider

import (
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// defaultDirector is the name of the only director of a provider with an endpoint.
const defaultDirector = "default"

type providerModel struct {
	access
	Directors     types.Map    `tfsdk:"directors"`
	OnUnreachable types.String `tfsdk:"on_unreachable"`
	OnUnmanaged   types.String `tfsdk:"on_unmanaged"`
	AdoptExisting types.Bool   `tfsdk:"adopt_existing"`
	VerifyChanges types.Bool   `tfsdk:"verify_changes"`
}

// access is the address and the credentials of a director. Those in the provider block itself are the defaults of all.
type access struct {
	Endpoint       types.String `tfsdk:"endpoint"`
	Token          types.String `tfsdk:"token"`
	CACertFile     types.String `tfsdk:"ca_cert_file"`
	CACertPEM      types.String `tfsdk:"ca_cert_pem"`
	ClientCertFile types.String `tfsdk:"client_cert_file"`
	ClientCertPEM  types.String `tfsdk:"client_cert_pem"`
	ClientKeyFile  types.String `tfsdk:"client_key_file"`
	ClientKeyPEM   types.String `tfsdk:"client_key_pem"`
}

// fileOrPEM is a certificate or a key that is given as a file or as PEM text.
type fileOrPEM struct {
	name      string
	file, pem types.String
}

func (a access) certificates() []fileOrPEM {
	return []fileOrPEM{
		{"ca_cert", a.CACertFile, a.CACertPEM},
		{"client_cert", a.ClientCertFile, a.ClientCertPEM},
		{"client_key", a.ClientKeyFile, a.ClientKeyPEM},
	}
}

// read returns the PEM text, or nothing if neither is given.
func (t fileOrPEM) read(readFile func(string) ([]byte, error)) ([]byte, error) {
	if t.file.IsNull() {
		return []byte(t.pem.ValueString()), nil
	}
	data, err := readFile(t.file.ValueString())
	if err != nil {
		return nil, fmt.Errorf("%s_file (LVS_%s_FILE): %w", t.name, strings.ToUpper(t.name), err)
	}
	return data, nil
}

// IsUnknown reports whether a director's access depends on an unknown value. What its own entry lacks comes from common.
func (a access) isUnknown(common access) bool {
	token := a.Token
	if token.IsNull() {
		token = common.Token
	}
	if a.Endpoint.IsUnknown() || token.IsUnknown() {
		return true
	}
	for i, own := range a.certificates() {
		if own.isNull() {
			own = common.certificates()[i]
		}
		if own.file.IsUnknown() || own.pem.IsUnknown() {
			return true
		}
	}
	return false
}

func (t fileOrPEM) isNull() bool { return t.file.IsNull() && t.pem.IsNull() }

// director returns the entry of a director.
func (m providerModel) director(name string) access {
	of := func(field string) types.String {
		v, _ := attribute.Entry(m.Directors, name).Attributes()[field].(types.String)
		return v
	}
	return access{
		Endpoint: of("endpoint"), Token: of("token"),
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
	c := &cluster.Cluster{Directors: map[string]*cluster.Director{}, OnUnreachable: cluster.UnreachableIsError,
		AdoptExisting: m.AdoptExisting.ValueBool(), Verify: !m.VerifyChanges.Equal(types.BoolValue(false))}
	if !m.OnUnreachable.IsNull() {
		c.OnUnreachable = cluster.UnreachablePolicy(m.OnUnreachable.ValueString())
	}
	if c.OnUnreachable != cluster.UnreachableIsError && c.OnUnreachable != cluster.UnreachableIsWarning {
		return nil, fmt.Errorf(`on_unreachable (LVS_ON_UNREACHABLE) is %q: use "error" or "warn"`,
			string(c.OnUnreachable))
	}
	switch c.OnUnmanaged = cluster.UnmanagedPolicy(m.OnUnmanaged.ValueString()); c.OnUnmanaged {
	case "", cluster.UnmanagedIsWarning, cluster.UnmanagedIsDrift, cluster.UnmanagedIsIgnored:
	default:
		return nil, fmt.Errorf(`on_unmanaged (LVS_ON_UNMANAGED) is %q: use "warn", "drift" or "ignore"`, string(c.OnUnmanaged))
	}
	entries, err := m.entries(lookup)
	if err != nil {
		return nil, err
	}
	for name, own := range entries {
		if attribute.Entry(m.Directors, name).IsUnknown() || own.isUnknown(m.access) {
			c.Directors[name] = cluster.NewUndeterminedDirector(name)
			continue
		}
		config, err := own.config(name, m.access, readFile)
		if err != nil {
			return nil, fmt.Errorf("director %s: %w", name, err)
		}
		config.Timeout, config.UserAgent, config.Observe = settings.Timeout, settings.UserAgent, settings.Observe
		config.UseProxy, config.Dial = true, settings.Dial
		one, err := client.New(config)
		if err != nil {
			return nil, err
		}
		c.Directors[name] = cluster.NewDirector(one)
	}
	if len(entries) > 1 || len(m.Directors.Elements()) > 0 { // a lone endpoint says nothing of others
		c.Introduce()
	}
	return c, nil
}

// config returns the client's configuration for a director. Values that its own entry lacks come from common.
func (a access) config(name string, common access, readFile func(string) ([]byte, error)) (client.Config, error) {
	c := client.Config{Name: name, Endpoint: a.Endpoint.ValueString(), Token: a.Token.ValueString()}
	if a.Token.IsNull() {
		c.Token = common.Token.ValueString()
	}
	for i, into := range []*[]byte{&c.CACert, &c.ClientCert, &c.ClientKey} {
		source := a.certificates()[i]
		if source.isNull() {
			source = common.certificates()[i]
		}
		data, err := source.read(readFile)
		if err != nil {
			return client.Config{}, err
		}
		*into = data
	}
	return c, nil
}
