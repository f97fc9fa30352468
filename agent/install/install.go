// Package install creates the files of a new director: a CA or a certificate from an existing one, a token, and
// agent.hcl. It also renews certificates. It depends on no other component of the agent.
package install

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The files in a director's configuration directory.
const (
	ConfigFile     = "agent.hcl"
	caFile         = "ca.pem"
	caKeyFile      = "ca-key.pem"
	serverFile     = "server.pem"
	serverKeyFile  = "server-key.pem"
	readerFile     = "reader.pem" // includes the private key
	clientFile     = "client.pem"
	clientKeyFile  = "client-key.pem"
	tokensFile     = "tokens"
	tokenFile      = "token"
	stateDirectory = "state"
)

// clientName is the name in the certificate and token that the first director gets for Terraform.
const clientName = spec.TerraformName

// Director describes a new director.
type Director struct {
	// Dir is the directory to create the files in.
	Dir string
	// Name is the director's name. Address is where its agent listens.
	Name    string
	Address netip.AddrPort
	// Others are additional host addresses to include in the certificate.
	Others []netip.Addr
	// Join identifies the cluster to join: an Invitation's code, or the first director's configuration directory. It is ""
	// for a new cluster.
	Join string
	// Starts means that the caller starts the service, so NextSteps omits that.
	Starts bool
	// Programs is appended to the configuration file. It has program blocks and tracked files.
	Programs string
	// bundled are the files of a Bundle, which replace Join.
	bundled []file
}

// isFirst reports whether the director starts a new cluster.
func (d Director) isFirst() bool { return d.Join == "" && d.bundled == nil }

// file is a file to write. Only its owner may read it.
type file struct {
	name string
	data []byte
}

// AgentFiles returns the files that the agent reads. In the default directory, the service user owns them and root owns the
// rest, so that a compromised agent cannot read the keys of the CA or of Terraform.
func AgentFiles() []string {
	return []string{ConfigFile, caFile, serverFile, serverKeyFile, readerFile, tokensFile}
}

// serviceUser is the user of the service in agent/packaging.
const serviceUser = "lvs-agent"

// serviceIDs returns the UID and GID of the service user. ok is false if the user does not exist, Dir is not the default
// directory, or the caller is not root.
func (d Director) serviceIDs() (uid, gid int, ok bool) {
	if !d.isDefaultDir() || os.Geteuid() != 0 {
		return 0, 0, false
	}
	u, err := user.Lookup(serviceUser)
	if err != nil {
		return 0, 0, false
	}
	uid, errUID := strconv.Atoi(u.Uid)
	gid, errGID := strconv.Atoi(u.Gid)
	return uid, gid, errUID == nil && errGID == nil
}

// Make writes all files, or none if one of them exists.
func (d Director) Make(ctx context.Context) error {
	dir, err := filepath.Abs(d.Dir)
	if err != nil {
		return err
	}
	d.Dir = dir
	if err := d.prepareDir(); err != nil {
		return err
	}

	files, err := d.files(ctx, time.Now())
	if err != nil {
		return err
	}

	uid, gid, service := d.serviceIDs()
	giveToAgent := func(path string) error {
		if !service {
			return nil
		}
		return os.Chown(path, uid, gid)
	}
	if err := d.createStateDir(giveToAgent); err != nil {
		return err
	}
	return d.createAll(files, giveToAgent)
}

// createStateDir gives a new directory to the agent, so that it passes validation before the first start. It leaves an existing
// one to systemd, which changes the owner of the contents only if that of the directory is wrong.
func (d Director) createStateDir(giveToAgent func(path string) error) error {
	_, err := os.Stat(d.stateDir())
	existed := err == nil

	if err := os.MkdirAll(d.stateDir(), 0o700); err != nil || existed {
		return err
	}
	return giveToAgent(d.stateDir())
}

// createAll creates the files, and calls giveToAgent for those that the agent reads. After an error it leaves none of them,
// because any one would make the next attempt fail.
func (d Director) createAll(files []file, giveToAgent func(path string) error) error {
	for i, f := range files {
		path := filepath.Join(d.Dir, f.name)
		err := newfile.Create(path, f.data)
		if err == nil && slices.Contains(AgentFiles(), f.name) {
			err = giveToAgent(path)
			if err != nil {
				err = errors.Join(err, os.Remove(path))
			}
		}
		if err != nil {
			for _, made := range files[:i] {
				err = errors.Join(err, os.Remove(filepath.Join(d.Dir, made.name)))
			}
			return err
		}
	}
	return nil
}

// prepareDir creates the directory and checks that the files can be written, so that a join code is not wasted.
func (d Director) prepareDir() error {
	names := AgentFiles()
	if d.isFirst() {
		names = append(names, caKeyFile, clientFile, clientKeyFile, tokenFile)
	}
	for _, name := range names {
		if _, err := os.Lstat(filepath.Join(d.Dir, name)); !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf(
				"%s already exists: nothing was written; choose another --dir, or remove it first",
				filepath.Join(d.Dir, name),
			)
		}
	}

	err := makeDir(d.Dir)
	if err == nil {
		err = unix.Access(d.Dir, unix.W_OK)
	}
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%s is not writable: run this as root, or choose another --dir", d.Dir)
	}
	return err
}

// makeDir creates a directory that all users can traverse, regardless of the umask. It contains the script directory, and
// scripts run as a different user.
func makeDir(path string) error {
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	if err := os.MkdirAll(path, 0o755); err != nil {
		return err
	}
	return os.Chmod(path, 0o755)
}

// files creates all contents before anything is written.
func (d Director) files(ctx context.Context, now time.Time) (files []file, err error) {
	code, isCode, err := parseCode(d.Join)
	switch {
	case err != nil:
	case d.bundled != nil:
		files = slices.Clone(d.bundled)
	case isCode:
		files, err = code.join(ctx, serverTemplate(d.Name, d.addresses(), now), d.Address)
	default:
		files, err = d.sign(now)
	}
	return append(files, file{ConfigFile, d.config()}), err
}

// sign returns the files of a director whose certificate is signed here.
func (d Director) sign(now time.Time) ([]file, error) {
	ca, files, err := d.clusterCA(now)
	if err != nil {
		return nil, err
	}
	server, err := ca.issue(serverTemplate(d.Name, d.addresses(), now))
	if err != nil {
		return nil, err
	}
	reader, err := ca.issue(clientTemplate(spec.ReaderName, now))
	return append(files, file{serverFile, server.cert}, file{serverKeyFile, server.key},
		file{readerFile, reader.combinedPEM()}), err
}

// addresses returns the IP addresses for the certificate.
func (d Director) addresses() (all []netip.Addr) {
	loopback := []netip.Addr{netip.MustParseAddr("127.0.0.1"), netip.IPv6Loopback()}
	for _, a := range slices.Concat([]netip.Addr{d.Address.Addr()}, d.Others, loopback) {
		if !slices.Contains(all, a) {
			all = append(all, a)
		}
	}
	return all
}

// clusterCA creates or reads the cluster's CA, and returns it with its files.
func (d Director) clusterCA(now time.Time) (clusterCA, []file, error) {
	if d.Join != "" {
		return readClusterCA(d.Join)
	}
	return createClusterCA(now)
}

// readClusterCA returns the CA in a directory, and the files that every director gets from there.
func readClusterCA(dir string) (clusterCA, []file, error) {
	if _, err := os.Stat(dir); err != nil {
		return clusterCA{}, nil, fmt.Errorf("%q is neither a join code from lvs-agent admit nor a directory: %w", dir, err)
	}

	ca, cert, err := loadCA(dir)
	if err != nil {
		return clusterCA{}, nil, err
	}
	tokens, err := os.ReadFile(filepath.Join(dir, tokensFile))
	if err != nil {
		return clusterCA{}, nil, fmt.Errorf("read the tokens of the first director: %w", err)
	}
	return ca, []file{{caFile, cert}, {tokensFile, tokens}}, nil
}

// createClusterCA returns a new CA, its files, and those of Terraform's credentials.
func createClusterCA(now time.Time) (clusterCA, []file, error) {
	ca, files, err := newCA(now)
	if err != nil {
		return clusterCA{}, nil, err
	}
	client, err := ca.issue(clientTemplate(clientName, now))
	if err != nil {
		return clusterCA{}, nil, err
	}

	token := rand.Text()
	tokens := fmt.Appendf(nil, "# NAME read|write sha256:HEX [EXPIRY]\n%s write sha256:%x\n", clientName, sha256.Sum256([]byte(token)))
	return ca, []file{
		{caFile, files.cert},
		{caKeyFile, files.key},
		{clientFile, client.cert},
		{clientKeyFile, client.key},
		{tokenFile, []byte(token + "\n")},
		{tokensFile, tokens},
	}, nil
}

func (d Director) config() []byte {
	path := func(name string) string { return filepath.Join(d.Dir, name) }
	text := fmt.Appendf(nil, `listen    = %q
name      = %q
state_dir = %q

tls {
  cert_file      = %q
  key_file       = %q
  client_ca_file = %q
}
auth {
  token_file = %q
  clients    = { %s = "write" }
}
`, d.Address, d.Name, d.stateDir(), path(serverFile), path(serverKeyFile), path(caFile), path(tokensFile), clientName)
	if d.isDefaultDir() {
		text = append(text, `scripts {
  user = "lvs-check"
}
`...)
	}
	return append(text, d.Programs...)
}

// isDefaultDir reports whether Dir is the directory for which agent/packaging has created users.
func (d Director) isDefaultDir() bool { return d.Dir == "/etc/lvs-agent" }

// stateDir returns the state directory.
func (d Director) stateDir() string {
	if d.isDefaultDir() {
		return "/var/lib/lvs-agent"
	}
	return filepath.Join(d.Dir, stateDirectory)
}
