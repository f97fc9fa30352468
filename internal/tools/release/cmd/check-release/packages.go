package main

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// packaged lists the files that every agent package contains in addition to the binary.
var packaged = []string{
	"usr/lib/systemd/system/lvs-agent.service", "usr/lib/sysusers.d/lvs-agent.conf", "usr/lib/modules-load.d/lvs-agent.conf",
	"usr/lib/systemd/system/lvs-agent-hide-keys.path", "usr/lib/systemd/system/lvs-agent-hide-keys.service",
	"usr/lib/systemd/system/lvs-agent-shutdown.service",
	"usr/share/bash-completion/completions/lvs-agent", "usr/share/fish/vendor_completions.d/lvs-agent.fish",
	"usr/share/doc/lvs-agent/changelog.gz", "usr/share/doc/lvs-agent/copyright",
	"usr/share/doc/lvs-agent/examples/agent.hcl", "usr/share/man/man8/lvs-agent.8.gz",
	"usr/share/man/man8/lvs-agent-upgrade.8.gz",
}

// checkPackages checks the deb and the rpm for a platform.
func (r *release) checkPackages(platform string) {
	arch := strings.TrimPrefix(platform, "linux_")
	// A prerelease sorts before the release with a tilde.
	version := strings.Replace(r.version, "-", "~", 1)
	r.checkPackage(fmt.Sprintf("lvs-agent_%s_%s.deb", version, arch), platform, unpackDeb, append([]string{
		"control", "preinst", "postinst", "prerm", "postrm", "conffiles", "etc/needrestart/conf.d/lvs-agent.conf",
		"usr/share/zsh/vendor-completions/_lvs-agent"}, packaged...))
	rpmArch := map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[arch]
	r.checkPackage(fmt.Sprintf("lvs-agent-%s-1.%s.rpm", version, rpmArch), platform, unpackRPM,
		append([]string{"usr/share/zsh/site-functions/_lvs-agent"}, packaged...))
}

func (r *release) checkPackage(name, platform string, unpack func([]byte) (map[string]member, error), files []string) {
	content := r.published(name)
	if content == nil {
		return
	}
	all, err := unpack(content)
	if err != nil {
		r.errorf("%s: %w", name, err)
		return
	}
	for _, f := range files {
		if len(all[f].content) == 0 {
			r.errorf("%s: it has no %s, or an empty one: %q", name, f, slices.Sorted(maps.Keys(all)))
			return
		}
	}
	if bytes.Contains(all["preinst"].content, []byte("@")) {
		r.errorf("%s: its script does not know the layout of the state", name)
	}
	r.checkProgram(name, platform, "usr/bin/lvs-agent", all)
}

// unpackDeb returns the data and control files of a Debian package, which is an ar archive of two tar archives.
func unpackDeb(content []byte) (map[string]member, error) {
	const magic, headerSize = "!<arch>\n", 60
	rest, ok := bytes.CutPrefix(content, []byte(magic))
	if !ok {
		return nil, errors.New("it is no ar archive")
	}
	all := map[string]member{}
	for len(rest) >= headerSize {
		name := strings.TrimRight(string(rest[:16]), " /")
		size, err := strconv.Atoi(strings.TrimSpace(string(rest[48:58])))
		if err != nil || size < 0 || size > len(rest)-headerSize {
			return nil, fmt.Errorf("the size of %s is %q", name, rest[48:58])
		}
		if strings.HasSuffix(name, ".tar.gz") {
			files, err := untar(rest[headerSize:][:size])
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			for path, f := range files {
				all[strings.TrimPrefix(path, "/")] = f
			}
		}
		rest = rest[min(headerSize+size+size%2, len(rest)):]
	}
	return all, nil
}

// unpackRPM returns the files of an rpm package: after a lead and two headers there is a compressed cpio archive.
func unpackRPM(content []byte) (map[string]member, error) {
	const lead, headerStart, entrySize = 96, 16, 16
	at := lead
	for range 2 {
		at = (at + 7) / 8 * 8
		if len(content) < at+headerStart || !bytes.HasPrefix(content[at:], []byte{0x8e, 0xad, 0xe8}) {
			return nil, errors.New("it is no rpm package")
		}
		entries, data := binary.BigEndian.Uint32(content[at+8:]), binary.BigEndian.Uint32(content[at+12:])
		at += headerStart + entrySize*int(entries) + int(data)
	}
	if at > len(content) {
		return nil, io.ErrUnexpectedEOF
	}
	payload, err := gzip.NewReader(bytes.NewReader(content[at:]))
	if err != nil {
		return nil, err
	}
	archive, err := io.ReadAll(payload)
	if err != nil {
		return nil, err
	}
	return uncpio(archive)
}

// uncpio returns the regular files of a cpio archive in its newc format: numbers are eight hexadecimal digits.
func uncpio(archive []byte) (map[string]member, error) {
	const headerSize, modeField, sizeField, nameField = 110, 1, 6, 11
	all := map[string]member{}
	for {
		if len(archive) < headerSize {
			return nil, io.ErrUnexpectedEOF
		}
		var err error
		field := func(n int) int {
			value, bad := strconv.ParseUint(string(archive[6+8*n:][:8]), 16, 32)
			err = errors.Join(err, bad)
			return int(value)
		}
		mode, size, nameSize := field(modeField), field(sizeField), field(nameField)
		start := (headerSize + nameSize + 3) / 4 * 4
		if err != nil || nameSize == 0 || start+size > len(archive) {
			return nil, errors.Join(io.ErrUnexpectedEOF, err)
		}
		name := string(archive[headerSize:][:nameSize-1])
		if name == "TRAILER!!!" {
			return all, nil
		}
		if mode&unix.S_IFMT == unix.S_IFREG {
			all[strings.TrimPrefix(path.Clean(name), "/")] = member{archive[start:][:size], fs.FileMode(mode & 0o777)}
		}
		archive = archive[min((start+size+3)/4*4, len(archive)):]
	}
}
