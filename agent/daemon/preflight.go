package daemon

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/listener"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile"
)

// CheckStart returns the problems on this host that would keep the agent's service from starting with a configuration, or
// from opening its API. It checks with the service's privileges. file is the path of the configuration file, or "".
func CheckStart(ctx context.Context, file string, c config.Config) (errs []error) {
	check := func(user string) {
		files := []error{checkReadable(file), checkState(c), checkTokens(c)}
		addresses := []error{checkAddress(c, c.Listen), checkAddress(c, c.MetricsListen)}

		for _, err := range slices.Concat(files, checkTLS(listener.TLSFiles(c)), addresses) {
			if err != nil {
				errs = append(errs, explainDenied(err, user))
			}
		}
	}

	if c.Dataplane == config.DataplaneMemory { // it does not run as a service
		check("")
		return errs
	}
	if err := sandbox.AsService(ctx, check); err != nil {
		errs = append(errs, err)
	}
	return errs
}

// explainDenied adds the cause to a permission error. The caller must run with the user's privileges.
func explainDenied(err error, user string) error {
	denied, is := errors.AsType[*fs.PathError](err)
	if !is || user == "" || !errors.Is(err, fs.ErrPermission) {
		return err
	}

	// The outermost directory that the user cannot enter is the one to fix.
	closed := ""
	for dir := filepath.Dir(denied.Path); dir != "/" && dir != "."; dir = filepath.Dir(dir) {
		if unix.Faccessat(unix.AT_FDCWD, dir, unix.X_OK, unix.AT_EACCESS) != nil {
			closed = dir
		}
	}

	own := filepath.Dir(config.DefaultScripts)
	switch {
	case closed == "":
		return fmt.Errorf("%w: the service runs as %s: chown %[2]s: %s", err, user, denied.Path)
	case strings.HasPrefix(denied.Path, own+"/"):
		return fmt.Errorf("%w: the service runs as %s, which cannot access %s: chmod 755 %[3]s", err, user, closed)
	}
	return fmt.Errorf("%w: the service cannot access %s: put the file in %s", err, closed, own)
}

func checkReadable(path string) error {
	if path == "" {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return f.Close()
}

// checkTLS names every file that the service may not read, because one mistake often affects all, and loading stops at the first.
func checkTLS(files httpserver.TLSFiles) (errs []error) {
	for _, path := range []string{files.Cert, files.Key, files.ClientCA} {
		if err := checkReadable(path); errors.Is(err, fs.ErrPermission) {
			errs = append(errs, err)
		}
	}
	if errs != nil {
		return errs
	}
	return []error{files.Check()}
}

// checkState reports why the state could not be opened or created.
func checkState(c config.Config) error {
	layout, err := StateLayout(c)
	if err == nil && layout > store.SchemaVersion {
		return fmt.Errorf("a newer agent has written the state in %s: install that version again", c.StateDir)
	}

	f, err := os.OpenFile(statePath(c), os.O_RDWR, 0)
	if err == nil {
		return f.Close()
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("state_dir: %w", err)
	}

	err = unix.Faccessat(unix.AT_FDCWD, c.StateDir, unix.W_OK|unix.X_OK, unix.AT_EACCESS)
	systemdCreatesIt := errors.Is(err, fs.ErrNotExist) && c.StateDir == config.DefaultStateDir
	if err == nil || systemdCreatesIt {
		return nil
	}
	return fmt.Errorf("state_dir: %w", &fs.PathError{Op: "write to", Path: c.StateDir, Err: err})
}

func checkTokens(c config.Config) error {
	if _, unix := c.UnixSocket(); unix || c.Auth == nil || c.Auth.TokenFile == "" {
		return nil
	}
	_, err := auth.LoadTokens(c.Auth.TokenFile, slog.New(slog.DiscardHandler))
	return err
}

// checkAddress tests whether an address can be bound. A running agent may already be using it.
func checkAddress(c config.Config, address string) error {
	if address == "" || strings.HasPrefix(address, "unix://") {
		return nil
	}

	l, err := httpserver.Open(address)
	if err == nil {
		return l.Close()
	}
	if errors.Is(err, syscall.EADDRINUSE) && isRunning(c) {
		return nil
	}
	return listener.Explain(err)
}

// isRunning reports whether an agent with this state is running.
func isRunning(c config.Config) bool {
	conn, err := net.Dial("unix", strings.TrimPrefix(LocalEndpoint(c), "unix://"))
	if err != nil {
		return false
	}
	return conn.Close() == nil
}

// OmittedAccess returns a warning if clients lack access because the configuration omits a setting, or else "".
func OmittedAccess(c config.Config) string { return listener.OmittedAccess(c) }

// UncertifiedAddress returns a warning if the server certificate names IP addresses, but not the one in listen.
func UncertifiedAddress(c config.Config) string {
	listen, err := netip.ParseAddrPort(c.Listen)
	if err != nil || c.TLS == nil || listen.Addr().IsUnspecified() {
		return ""
	}

	data, _ := os.ReadFile(c.TLS.CertFile) // CheckStart reports a file that is unusable
	chain, _ := pemfile.Certificates(data)
	namesOtherAddresses := func(cert *x509.Certificate) bool {
		return len(cert.IPAddresses) > 0 && cert.VerifyHostname(listen.Addr().WithZone("").String()) != nil
	}
	if !slices.ContainsFunc(chain, namesOtherAddresses) {
		return ""
	}

	return fmt.Sprintf("listen: the certificate %s is not valid for %s, so clients that use this address reject it: run lvs-agent renew",
		c.TLS.CertFile, listen.Addr())
}

// CheckPrograms reports the program blocks of a configuration that cannot work on this host, in the agent's service.
func CheckPrograms(ctx context.Context, c config.Config) error {
	if c.Dataplane == config.DataplaneMemory { // it runs no programs
		return nil
	}
	return errors.Join(host.NewSandbox(c).GrantErrorsOfService(ctx)...)
}

// LocalEndpoint returns where root and the agent's user reach the API without a token, and also while its other
// listener is closed.
func LocalEndpoint(c config.Config) string { return listener.LocalEndpoint(c) }
