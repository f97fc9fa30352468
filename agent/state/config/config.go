// Package config reads agent.hcl, which configures the agent's listeners, state directory and authentication. The
// director's desired state is not in this file; it arrives through the API.
//
// To add a setting, extend file, Config, Validate (validate.go) and Changed (changed.go).
package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/hcl/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/container"
)

// Default settings.
const (
	DefaultListen         = "127.0.0.1:8443"
	DefaultStateDir       = "/var/lib/lvs-agent"
	DefaultScripts        = "/etc/lvs-agent/scripts"
	DefaultScriptUser     = "nobody"
	DefaultScriptCPUTime  = time.Minute
	DefaultScriptMemory   = "512MiB"
	DefaultProcesses      = 4096
	DefaultResyncInterval = 30 * time.Second
	DefaultStartupHold    = 5 * time.Second
	// DefaultLinkUpHold is how long spanning tree blocks a switch port after its link comes up.
	DefaultLinkUpHold = 30 * time.Second
	// containerAddressLifetime is the default of address_lifetime in the container image.
	containerAddressLifetime = 10 * time.Second
	// DefaultObjects is several times the size of the largest clusters, and fits on a host with 2 GB of memory.
	DefaultObjects = 100_000
	// DefaultConnections leaves file descriptors for health checks. A cluster has only a few API clients.
	DefaultConnections = 512
)

// Valid ranges of the script resource limits.
const (
	minScriptCPUTime, maxScriptCPUTime = time.Second, 24 * time.Hour
	minScriptMemory, maxScriptMemory   = 16 << 20, 1 << 40 // bytes
	minProcesses, maxProcesses         = 64, 1 << 22
)

// maxHold bounds how long a hold can leave VIPs unassigned while a director is available.
const maxHold = 10 * time.Minute

// The minimum address lifetime outlasts the three seconds in which no agent renews during a failed upgrade.
const minAddressLifetime, maxAddressLifetime = 5 * time.Second, time.Hour

// maxFile is the maximum size of agent.hcl in bytes. A file with a thousand client names is 50 KB.
const maxFile = 1 << 20

// readerFile is the client certificate that lvs-agent init creates for querying other directors.
const readerFile = "reader.pem"

// minConnections is enough for a few concurrent clients and monitors.
const minConnections = 16

// Config is the parsed agent.hcl with defaults applied.
type Config struct {
	// Listen is the API's address: host:port, or unix:///path of a socket.
	Listen string
	// Name is the director's name in responses, logs and metrics.
	Name string
	// StateDir is the directory for the agent's persistent state.
	StateDir string
	// Dataplane is DataplaneKernel or DataplaneMemory.
	Dataplane string
	// DriftPolicy is DriftRepair or DriftReport.
	DriftPolicy string
	// OnStop is OnStopKeep or OnStopRelease.
	OnStop string
	// ResyncInterval is the time between two comparisons of the whole table with the kernel's.
	ResyncInterval time.Duration
	// StartupHold is the maximum time that an instance waits for the first health checks of its services before it becomes
	// active. 0 disables the wait.
	StartupHold time.Duration
	// LinkUpHold is the maximum time that VRRP waits for a frame from another host before it uses an interface whose link
	// has come up. 0 disables the wait.
	LinkUpHold time.Duration
	// AddressLifetime is how long the kernel keeps a VIP that the agent no longer renews; 0 is forever.
	AddressLifetime time.Duration
	// NoWitness is witness = false: the director neither probes the VIPs of others nor asks them to probe its own.
	NoWitness bool
	// Dev is set by lvs-agent run --dev, and by no file. It lets clients use a loopback listener without authentication.
	Dev bool

	TLS     *TLS
	Auth    *Auth
	Scripts Scripts
	// Programs override the privileges in Scripts for individual programs.
	Programs []Program
	// TrackedFiles are the only files that check scripts may read.
	TrackedFiles []string
	// MetricsListen is the address of a second listener that serves only /metrics, or "".
	MetricsListen string
	Partners      Partners
	Limits        Limits
	Log           Log
}

// Values of the enumerated settings.
const (
	DataplaneKernel = "kernel"
	DataplaneMemory = "memory"
	DriftRepair     = "repair"
	DriftReport     = "report"
	OnStopKeep      = "keep"
	OnStopRelease   = "release"
	TLS13           = "1.3"
	TLS12           = "1.2"
	ScopeRead       = "read"
	ScopeWrite      = "write"
)

// TLS specifies the PEM files of the API listener. If ClientCAFile is set, clients can authenticate with a certificate from
// that CA instead of a token.
type TLS struct {
	CertFile     string `hcl:"cert_file"`
	KeyFile      string `hcl:"key_file"`
	ClientCAFile string `hcl:"client_ca_file,optional"`
	// MinimumVersion is TLS13, the default, or TLS12.
	MinimumVersion string `hcl:"minimum_version,optional"`
}

// Auth configures client authentication.
type Auth struct {
	TokenFile string `hcl:"token_file,optional"`
	// Clients maps the common names of allowed client certificates to their scope, read or write. If it is unset, the
	// certificate named terraform has write access, and the others from the client CA can read.
	Clients map[string]string `hcl:"clients,optional"`
}

// Scripts specifies which programs are allowed as check scripts, and which user runs them.
type Scripts struct {
	Directory   string `hcl:"directory,optional"`
	User        string `hcl:"user,optional"`
	AllowInline bool   `hcl:"allow_inline,optional"`

	// CPUTime, Memory and Processes are the raw settings. Limits holds the parsed values.
	CPUTime   *string `hcl:"cpu_time"`
	Memory    *string `hcl:"memory"`
	Processes *int64  `hcl:"processes"`
	Limits    ScriptLimits
}

// ScriptLimits are the resource limits of scripts.
type ScriptLimits struct {
	// CPUTime is the processor time of each process: 1s to 24h, in whole seconds.
	CPUTime time.Duration
	// Memory is the data size limit of each process, in bytes: 16 MiB to 1 TiB.
	Memory uint64
	// Processes limits the total number of processes and threads of the script user: 64 to 4,194,304, the Linux maximum.
	Processes uint64
}

// Partners configures how the agent queries the other directors in the cluster.
type Partners struct {
	// Endpoints is keyed by director name. If it is nil, the agent uses the endpoints that Terraform has sent.
	Endpoints map[string]string `hcl:"endpoints,optional"`
	// CertFile contains the client certificate and its key, and CAFile the partners' CA. See Config.PartnerFiles for the defaults.
	CertFile string `hcl:"cert_file,optional"`
	CAFile   string `hcl:"ca_file,optional"`
	// UseProxy applies HTTPS_PROXY and NO_PROXY to connections to the other directors.
	UseProxy bool `hcl:"use_proxy,optional"`
}

// Limits bound the resources that API clients can consume.
type Limits struct {
	// Objects is the maximum total number of instances, virtual servers, real servers and check scripts: 1 or more.
	Objects int
	// Connections is the maximum number of connections per listener: 16 or more. At the limit, idle connections are evicted.
	Connections int
}

// Log configures logging to standard error.
type Log struct {
	Level  string `hcl:"level,optional"`
	Format string `hcl:"format,optional"`
}

// file is the HCL schema of agent.hcl. A nil pointer is an omitted setting.
type file struct {
	Listen         *string `hcl:"listen"`
	Name           *string `hcl:"name"`
	StateDir       *string `hcl:"state_dir"`
	Dataplane      *string `hcl:"dataplane"`
	DriftPolicy    *string `hcl:"drift_policy"`
	OnStop         *string `hcl:"on_stop"`
	ResyncInterval *string `hcl:"resync_interval"`
	StartupHold    *string `hcl:"startup_hold"`
	LinkUpHold     *string `hcl:"link_up_hold"`
	Witness        *bool   `hcl:"witness"`

	AddressLifetime *string  `hcl:"address_lifetime"`
	TrackedFiles    []string `hcl:"tracked_files,optional"`

	TLS     *TLS     `hcl:"tls,block"`
	Auth    *Auth    `hcl:"auth,block"`
	Scripts *Scripts `hcl:"scripts,block"`
	Metrics *struct {
		Listen string `hcl:"listen"`
	} `hcl:"metrics,block"`
	Partners *Partners `hcl:"partners,block"`
	Limits   *struct {
		Objects     *int `hcl:"objects"`
		Connections *int `hcl:"connections"`
	} `hcl:"limits,block"`
	Log *Log `hcl:"log,block"`
}

// Load reads the file at path. The error lists each problem with its line number.
func Load(path string) (Config, error) {
	src, err := textfile.Read(path, maxFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Config{}, fmt.Errorf("read the configuration file: %w: create one with lvs-agent init", err)
	case errors.Is(err, fs.ErrPermission):
		return Config{}, fmt.Errorf("read the configuration file: %w: only root and the service's user can read it", err)
	case errors.Is(err, textfile.ErrBinary):
		return Config{}, fmt.Errorf("read the configuration file: %w: save it as UTF-8", err)
	case err != nil:
		return Config{}, fmt.Errorf("read the configuration file: %w", err)
	}
	return Parse(path, src)
}

// Parse parses the contents of a configuration file. path is used in error messages.
func Parse(path string, src []byte) (Config, error) {
	src, err := textfile.Decode(src)
	if err != nil {
		return Config{}, fmt.Errorf("%s: %w", path, err)
	}
	if err := checkLimits(src); err != nil {
		return Config{}, fmt.Errorf("%s:%w", path, err)
	}

	var f file
	programs, diagnostics := decode(path, src, &f)
	if diagnostics.HasErrors() {
		return Config{}, explain(path, diagnostics)
	}

	c, err := f.config()
	c.Programs = programs
	if err == nil {
		err = c.Validate()
	}
	if err != nil {
		return Config{}, fmt.Errorf("%s: %w", path, err)
	}
	return c, nil
}

// Dev returns the configuration of `lvs-agent run --dev`: a memory data plane with the API on listen.
func Dev(listen string) (Config, error) {
	c, err := Parse("--dev", []byte(`dataplane = "memory"`))
	if err != nil {
		return Config{}, err
	}
	c.Listen, c.Dev = listen, true
	return c, c.Validate()
}

// config applies the defaults, and parses the settings that are written as text.
func (f file) config() (Config, error) {
	host, err := os.Hostname()
	if err != nil || host == "" {
		host = "director"
	}

	c := Config{
		Listen:         or(f.Listen, DefaultListen),
		Name:           or(f.Name, host),
		StateDir:       or(f.StateDir, DefaultStateDir),
		Dataplane:      or(f.Dataplane, DataplaneKernel),
		DriftPolicy:    or(f.DriftPolicy, DriftRepair),
		OnStop:         or(f.OnStop, OnStopKeep),
		ResyncInterval: DefaultResyncInterval,
		StartupHold:    DefaultStartupHold,
		LinkUpHold:     DefaultLinkUpHold,
		NoWitness:      !or(f.Witness, true),
		TLS:            f.TLS,
		Auth:           f.Auth,
		TrackedFiles:   f.TrackedFiles,
		Scripts:        or(f.Scripts, Scripts{}),
		Partners:       or(f.Partners, Partners{}),
		Limits:         Limits{Objects: DefaultObjects, Connections: DefaultConnections},
		Log:            or(f.Log, Log{}),
	}
	if container.Inside() {
		c.AddressLifetime = containerAddressLifetime
	}
	if err := f.parseDurations(&c); err != nil {
		return c, err
	}

	c.Scripts.Directory = cmp.Or(c.Scripts.Directory, DefaultScripts)
	c.Scripts.User = cmp.Or(c.Scripts.User, DefaultScriptUser)
	c.Scripts.Limits, err = c.Scripts.limits()
	if err != nil {
		return c, err
	}

	if f.Metrics != nil {
		c.MetricsListen = f.Metrics.Listen
	}
	if f.Limits != nil {
		c.Limits.Objects = or(f.Limits.Objects, DefaultObjects)
		c.Limits.Connections = or(f.Limits.Connections, DefaultConnections)
	}
	c.Log.Level = cmp.Or(c.Log.Level, "info")
	c.Log.Format = cmp.Or(c.Log.Format, "text")
	return c, nil
}

// parseDurations overrides the defaults in c with the durations that the file specifies.
func (f file) parseDurations(c *Config) error {
	for _, d := range []struct {
		name    string
		text    *string
		value   *time.Duration
		example string
	}{
		{"resync_interval", f.ResyncInterval, &c.ResyncInterval, "30s"},
		{"startup_hold", f.StartupHold, &c.StartupHold, "5s"},
		{"link_up_hold", f.LinkUpHold, &c.LinkUpHold, "30s"},
		{"address_lifetime", f.AddressLifetime, &c.AddressLifetime, "10s"},
	} {
		if d.text == nil {
			continue
		}

		parsed, err := time.ParseDuration(*d.text)
		if err != nil {
			return fmt.Errorf("%s: %q is not a duration: write %q", d.name, *d.text, d.example)
		}
		*d.value = parsed
	}
	return nil
}

// limits parses the resource limits and applies defaults. Validate checks their ranges.
func (s Scripts) limits() (ScriptLimits, error) {
	l := ScriptLimits{CPUTime: DefaultScriptCPUTime, Processes: DefaultProcesses}
	var err error
	if s.CPUTime != nil {
		l.CPUTime, err = time.ParseDuration(*s.CPUTime)
		if err != nil {
			return l, fmt.Errorf("scripts.cpu_time: %q is not a duration: write \"60s\"", *s.CPUTime)
		}
	}

	l.Memory, err = size(or(s.Memory, DefaultScriptMemory))
	if err != nil {
		return l, fmt.Errorf("scripts.memory: %w", err)
	}

	if s.Processes != nil {
		l.Processes = uint64(max(0, *s.Processes))
	}
	return l, nil
}

// size parses an amount of memory, such as 512MiB, into bytes.
func size(s string) (uint64, error) {
	for unit, bytes := range map[string]uint64{"MiB": 1 << 20, "GiB": 1 << 30} {
		if number, ok := strings.CutSuffix(s, unit); ok {
			if n, err := strconv.ParseUint(number, 10, 32); err == nil {
				return n * bytes, nil
			}
		}
	}
	return 0, fmt.Errorf("%q is not an amount of memory: write \"512MiB\" or \"1GiB\"", s)
}

// PartnerFiles returns the client certificate file and the CA file for querying other directors. They default to reader.pem
// in the directory of the server certificate, and to the client CA. They are "" without TLS.
func (c Config) PartnerFiles() (cert, ca string) {
	cert, ca = c.Partners.CertFile, c.Partners.CAFile
	if c.TLS != nil {
		cert = cmp.Or(cert, filepath.Join(filepath.Dir(c.TLS.CertFile), readerFile))
		ca = cmp.Or(ca, c.TLS.ClientCAFile)
	}
	return cert, ca
}

// UnixSocket returns the path of the socket when the API listens on one.
func (c Config) UnixSocket() (string, bool) { return strings.CutPrefix(c.Listen, "unix://") }

// ServesOnlyHealth reports whether the listener withholds the API, because it could not tell one local user from another.
func (c Config) ServesOnlyHealth() bool {
	_, guardedByFileMode := c.UnixSocket()
	return !c.authenticates() && !guardedByFileMode && !c.Dev
}

// authenticates reports whether the clients of a TCP listener need a token or a certificate.
func (c Config) authenticates() bool { return c.Auth != nil || c.hasClientCA() }

func hostPort(s string) (host string, err error) {
	host, port, err := net.SplitHostPort(s)
	if err != nil {
		return "", fmt.Errorf("%q is not address:port: write 192.0.2.11:8443 or [2001:db8::1]:8443", s)
	}
	if n, err := strconv.Atoi(port); err != nil || n < 0 || n > 65535 {
		return "", fmt.Errorf("%q: port %q is not 0 to 65535", s, port)
	}
	return host, nil
}

// isWildcard reports whether host is a wildcard listen address.
func isWildcard(host string) bool {
	if host == "" {
		return true
	}
	a, err := netip.ParseAddr(host)
	return err == nil && a.WithZone("").Unmap().IsUnspecified()
}

// IsLoopback reports whether HOST:PORT is reachable only from this host.
func IsLoopback(address string) bool {
	host, err := hostPort(address)
	return err == nil && loopback(host)
}

func loopback(host string) bool {
	if host == "localhost" {
		return true
	}
	a, err := netip.ParseAddr(host)
	return err == nil && a.IsLoopback()
}

// maxDiagnostics limits how many diagnostics an error lists. A file in the wrong format can produce one per line.
const maxDiagnostics = 20

// explain formats HCL diagnostics with their file, line and suggested fix.
func explain(path string, diagnostics hcl.Diagnostics) error {
	var errs []error
	for i, d := range diagnostics {
		if i == maxDiagnostics {
			errs = append(errs, fmt.Errorf("%s: %d more errors", path, len(diagnostics)-i))
			break
		}
		line := 0
		if d.Subject != nil {
			line = d.Subject.Start.Line
		}
		errs = append(errs, fmt.Errorf("%s:%d: %s: %s", path, line, d.Summary, d.Detail))
	}
	return errors.Join(errs...)
}

func or[T any](value *T, otherwise T) T {
	if value == nil {
		return otherwise
	}
	return *value
}
