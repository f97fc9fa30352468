package install

import (
	"context"
	"crypto/x509"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// maxBundle exceeds a bundle with the largest token file, in bytes.
	maxBundle = 4 << 20
	// renewWithin is the remaining validity below which IssueBundle issues new certificates.
	renewWithin = 90 * 24 * time.Hour
)

// bundle is one file with everything that a director needs for an unattended installation. It does not contain the CA key.
type bundle struct {
	Name    string         `json:"name"`
	Address netip.AddrPort `json:"address"`
	// Files is keyed by file name. It does not include agent.hcl.
	Files map[string]string `json:"files"`

	server *x509.Certificate
}

var bundledFiles = []string{caFile, tokensFile, serverFile, serverKeyFile, readerFile}

// CreateCA writes a CA and Terraform's credentials to a standalone directory. It does nothing if a CA exists.
func CreateCA(dir string) (created bool, err error) {
	if _, err := os.Lstat(filepath.Join(dir, caFile)); !errors.Is(err, fs.ErrNotExist) {
		_, _, err := loadCA(dir)
		return false, err
	}

	_, files, err := Director{}.clusterCA(time.Now())
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return false, err
	}

	for i, f := range files {
		if err := newfile.Create(filepath.Join(dir, f.name), f.data); err != nil {
			for _, made := range files[:i] {
				err = errors.Join(err, os.Remove(filepath.Join(dir, made.name)))
			}
			return false, err
		}
	}
	return true, nil
}

// IssueBundle writes the bundle of a director to path, signed by the CA in d.Join. It keeps an existing bundle that is up to date.
func (d Director) IssueBundle(path string) (issued bool, err error) {
	files, err := d.sign(time.Now())
	if err != nil {
		return false, err
	}

	next := bundle{Name: d.Name, Address: d.Address, Files: map[string]string{}}
	for _, f := range files {
		next.Files[f.name] = string(f.data)
	}
	data, err := json.Marshal(next, json.Deterministic(true))
	if err != nil {
		return false, err
	}
	data = append(data, '\n')

	old, err := readBundle(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return true, newfile.Create(path, data)
	case err != nil:
		return false, fmt.Errorf("%w; it was not overwritten", err)
	case old.Name != d.Name:
		return false, fmt.Errorf("%s is the bundle of %s: use another file", path, old.Name)
	case old.isUpToDate(next, d.addresses()):
		return false, nil
	}
	return true, newfile.Replace(path, data)
}

// isUpToDate reports whether a bundle can stay in place of next, whose certificate has the given addresses.
func (b bundle) isUpToDate(next bundle, addresses []netip.Addr) bool {
	sameAddresses := b.Address == next.Address && slices.Equal(addressesOf(b.server.IPAddresses), addresses)
	sameAccess := b.Files[caFile] == next.Files[caFile] && b.Files[tokensFile] == next.Files[tokensFile]
	expiresSoon := time.Until(b.server.NotAfter) <= renewWithin
	return sameAddresses && sameAccess && !expiresSoon
}

// isComplete reports whether a bundle has a name, an address and all files.
func (b bundle) isComplete() bool {
	isMissing := func(name string) bool { return b.Files[name] == "" }
	return spec.ValidateName(b.Name) == nil && b.Address.IsValid() && !slices.ContainsFunc(bundledFiles, isMissing)
}

func readBundle(path string) (b bundle, err error) {
	data, err := textfile.Read(path, maxBundle)
	if err != nil {
		return b, err
	}

	// The errors of the decoder are not reported, because they may quote a key.
	valid := json.Unmarshal(data, &b) == nil && b.isComplete()
	server, serverErr := pemfile.KeyPair([]byte(b.Files[serverFile]), []byte(b.Files[serverKeyFile]))
	_, readerErr := pemfile.KeyPair([]byte(b.Files[readerFile]), []byte(b.Files[readerFile]))
	_, caErr := parseCertificate([]byte(b.Files[caFile]))
	if !valid || errors.Join(serverErr, readerErr, caErr) != nil {
		return b, fmt.Errorf("%s is truncated, or is not a bundle: copy the file that lvs-agent ca issue wrote", path)
	}

	b.server = server.Leaf
	return b, nil
}

// InstallBundle sets up a director in d.Dir, and returns a report for the operator. A bundle that was issued before its host had
// an address listens on d.Address. It is idempotent: an installed director gets only newer certificates, and keeps its agent.hcl.
// It keeps its tokens too, unless the CA changes.
func (d Director) InstallBundle(ctx context.Context, path string) (report string, renewed []Renewed, err error) {
	b, err := readBundle(path)
	if err != nil {
		return "", nil, err
	}

	if b.Address.Addr().IsUnspecified() {
		b.Address = netip.AddrPortFrom(d.Address.Addr(), b.Address.Port())
	}
	if !b.Address.IsValid() {
		return "", nil, fmt.Errorf("%s has no address, and neither has this host: configure its network first", path)
	}

	d.Name = b.Name
	d.Address = b.Address
	for _, name := range bundledFiles {
		d.bundled = append(d.bundled, file{name, []byte(b.Files[name])})
	}

	installed, err := readCertificate(filepath.Join(d.Dir, serverFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return d.NextSteps(), nil, d.Make(ctx)
	case err != nil:
		return "", nil, err
	case installed.Subject.CommonName != b.Name:
		return "", nil, fmt.Errorf("nothing was changed: this is director %s, and %s is the bundle of %s", installed.Subject.CommonName, path, b.Name)
	case installed.NotBefore.After(b.server.NotBefore) && !trusts(d.Dir, b.server):
		return "", nil, fmt.Errorf("nothing was changed: %s is from an earlier CA: issue a new bundle with the current one", path)
	case installed.NotBefore.After(b.server.NotBefore), installed.Equal(b.server) && !b.renewsOtherFiles(d.Dir):
		if err := checkUnexpired(installed, path); err != nil {
			return "", nil, err
		}
		return "unchanged: director " + b.Name + " is up to date\n", nil, nil
	}

	if err := checkUnexpired(b.server, path); err != nil {
		return "", nil, err
	}
	renewed, err = replaceCredentials(d.Dir, d.bundled)
	if err != nil {
		return "", nil, err
	}
	return "", renewed, checkInstalledCALasts(d.Dir)
}

// renewsOtherFiles reports whether the bundle has a newer CA or reader certificate than dir. Terraform renews each
// certificate separately.
func (b bundle) renewsOtherFiles(dir string) bool {
	offered, _ := parseCertificate([]byte(b.Files[readerFile])) // readBundle has checked it
	installed, err := readCertificate(filepath.Join(dir, readerFile))
	renewsReader := err != nil || offered.NotAfter.After(installed.NotAfter)

	return renewsReader || renewedCAFile(dir, []byte(b.Files[caFile])) != nil
}

// checkUnexpired returns an error if the bundle at path would leave the director with an expired certificate.
func checkUnexpired(server *x509.Certificate, path string) error {
	if time.Now().Before(server.NotAfter) {
		return nil
	}
	return fmt.Errorf("nothing was changed: the certificate expired on %s, and %s has no newer one: issue a new bundle with "+
		"lvs-agent ca issue, or with terraform apply -target for the cloud-init module", server.NotAfter.Format(time.DateOnly), path)
}
