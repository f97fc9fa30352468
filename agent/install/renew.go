package install

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Renewed is a renewed certificate.
type Renewed struct {
	File string
	Ends time.Time
	// Note is what else the operator needs to know, or "".
	Note string
}

// Renewal renews the certificates in a directory.
type Renewal struct {
	Dir string
	// Addresses are added to those of the server certificate.
	Addresses []netip.Addr
}

func (r Renewal) addresses(old *x509.Certificate) []netip.Addr {
	all := addressesOf(old.IPAddresses)
	for _, a := range r.Addresses {
		if !slices.Contains(all, a) {
			all = append(all, a)
		}
	}
	return all
}

// ByCode replaces the certificates and keys of a director that has joined, for the same name and addresses. If the join code was
// issued with a different CA, the director moves to that CA and its tokens.
func (r Renewal) ByCode(ctx context.Context, text string) ([]Renewed, error) {
	c, isCode, err := parseCode(text)
	if err != nil {
		return nil, err
	}
	if !isCode {
		return nil, fmt.Errorf("%q is not a join code: copy the code that lvs-agent admit prints on the first director", text)
	}

	old, err := readCertificate(filepath.Join(r.Dir, serverFile))
	if err != nil {
		return nil, err
	}
	files, err := c.join(ctx, r.template(old, time.Now()), netip.AddrPort{})
	if err != nil {
		return nil, err
	}

	renewed, err := replaceCredentials(r.Dir, files)
	if err != nil {
		return nil, fmt.Errorf("%w: run lvs-agent admit again for a new join code", err)
	}
	return renewed, checkInstalledCALasts(r.Dir)
}

func readCertificate(path string) (*x509.Certificate, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	cert, err := parseCertificate(data)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return cert, nil
}

// replaceOrCreate writes a file that may be missing. A new file gets the same owner as like.
func replaceOrCreate(path string, data []byte, like string) error {
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return newfile.Replace(path, data)
	}

	if err := newfile.Create(path, data); err != nil {
		return err
	}
	info, err := os.Stat(like)
	if err == nil {
		owner := info.Sys().(*syscall.Stat_t)
		err = os.Chown(path, int(owner.Uid), int(owner.Gid))
	}
	if err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// AddMissing creates the reader certificate if dir has none. ca is the directory with the CA certificate and
// key. No file is replaced.
func AddMissing(dir, ca string) ([]Renewed, error) {
	path, server := filepath.Join(dir, readerFile), filepath.Join(dir, serverFile)
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	signer, _, err := loadCA(ca)
	if err != nil {
		return nil, err
	}
	if err := checkIssuer(signer, server, ca); err != nil {
		return nil, err
	}

	reader, expires, err := signer.issueReader(time.Now())
	if err != nil {
		return nil, err
	}
	return []Renewed{{File: path, Ends: expires}}, replaceOrCreate(path, reader, server)
}

// checkIssuer returns an error unless signer issued the certificate at path. ca is the signer's directory.
func checkIssuer(signer clusterCA, path, ca string) error {
	cert, err := readCertificate(path)
	if err != nil {
		return err
	}
	if err := cert.CheckSignatureFrom(signer.cert); err != nil {
		return fmt.Errorf("%s was not issued by the CA in %s: nothing was renewed; renew it with the CA that issued it", path, ca)
	}
	return nil
}

// issueReader returns a reader certificate with its key, and its expiry time.
func (a clusterCA) issueReader(now time.Time) (data []byte, expires time.Time, err error) {
	reader, err := a.issue(clientTemplate(spec.ReaderName, now))
	if err != nil {
		return nil, time.Time{}, err
	}
	cert, err := parseCertificate(reader.cert)
	if err != nil {
		return nil, time.Time{}, err
	}
	return reader.combinedPEM(), cert.NotAfter, nil
}

// WithCA replaces the certificates and keys that init created, for the same names and addresses. ca is the directory with the CA
// certificate and key. File owners and modes are preserved, and a certificate whose key is kept elsewhere is renewed for that
// key. If the CA expires soon, it returns both the renewed certificates and an error.
func (r Renewal) WithCA(ca string) ([]Renewed, error) {
	dir := r.Dir
	signer, offered, err := loadCA(ca)
	if err != nil {
		return nil, err
	}
	now := time.Now()

	var files []file
	var renewed []Renewed
	for _, names := range []pairFiles{{cert: serverFile, key: serverKeyFile}, {cert: clientFile, key: clientKeyFile}} {
		path := filepath.Join(dir, names.cert)
		old, err := readCertificate(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = checkIssuer(signer, path, ca)
		}
		if err != nil {
			return nil, err
		}

		replacements, result, err := r.reissue(signer, names, old, now)
		if err != nil {
			return nil, err
		}
		files = append(files, replacements...)
		renewed = append(renewed, result)
	}

	if renewed == nil {
		return nil, fmt.Errorf("neither %s nor %s is in %s: set --dir to the directory that init created", serverFile, clientFile, dir)
	}
	for _, f := range files {
		if _, err := os.Stat(filepath.Join(dir, f.name)); err != nil {
			return nil, fmt.Errorf("nothing was renewed: %w", err)
		}
	}

	// Only a director needs a reader certificate. A directory without a server certificate belongs to Terraform.
	if _, err := os.Stat(filepath.Join(dir, serverFile)); err == nil {
		reader, expires, err := signer.issueReader(now)
		if err != nil {
			return nil, err
		}
		files = append(files, file{readerFile, reader})
		renewed = append(renewed, Renewed{File: filepath.Join(dir, readerFile), Ends: expires})
	}

	for _, f := range renewedCAFile(dir, offered) {
		files = append(files, f)
		renewed = append(renewed, Renewed{File: filepath.Join(dir, f.name), Ends: signer.cert.NotAfter})
	}

	if err := r.write(files); err != nil {
		return nil, err
	}
	return renewed, checkCALasts(signer.cert, now)
}

// pairFiles has the file names of a certificate and its key.
type pairFiles struct{ cert, key string }

// reissue returns the files that replace a certificate and its key. It writes nothing.
func (r Renewal) reissue(signer clusterCA, names pairFiles, old *x509.Certificate, now time.Time) ([]file, Renewed, error) {
	path := filepath.Join(r.Dir, names.cert)
	template := r.template(old, now)

	_, err := os.Lstat(filepath.Join(r.Dir, names.key))
	keyIsElsewhere := errors.Is(err, fs.ErrNotExist) && names.cert == clientFile
	if keyIsElsewhere {
		cert, err := signer.sign(template, old.PublicKey)
		note := "it was issued for the existing " + clientKeyFile + ", which is kept elsewhere"
		return []file{{names.cert, cert}}, Renewed{File: path, Ends: template.NotAfter, Note: note}, err
	}

	pair, err := signer.issue(template)
	return []file{{names.key, pair.key}, {names.cert, pair.cert}}, Renewed{File: path, Ends: template.NotAfter}, err
}

func (r Renewal) write(files []file) error {
	for _, f := range files {
		path := filepath.Join(r.Dir, f.name)
		if err := replaceOrCreate(path, f.data, filepath.Join(r.Dir, serverFile)); err != nil {
			return fmt.Errorf("renew %s: %w: run it again", path, err)
		}
	}
	return nil
}

// template describes a certificate like an existing one.
func (r Renewal) template(old *x509.Certificate, now time.Time) *x509.Certificate {
	if len(old.ExtKeyUsage) > 0 && old.ExtKeyUsage[0] == x509.ExtKeyUsageClientAuth {
		return clientTemplate(old.Subject.CommonName, now)
	}

	template := serverTemplate(old.Subject.CommonName, r.addresses(old), now)
	addDNSNames(template, old.DNSNames)
	template.URIs = old.URIs
	return template
}

func addressesOf(ips []net.IP) (all []netip.Addr) {
	for _, ip := range ips {
		if address, ok := netip.AddrFromSlice(ip); ok {
			all = append(all, address.Unmap())
		}
	}
	return all
}
