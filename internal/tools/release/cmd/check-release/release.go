package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"runtime/debug"
	"slices"
	"strings"
)

const project = "terraform-provider-lvs"

// release is a directory with the files of a release.
type release struct {
	// goUpgrade is version.GoUpgrade. It is nil in tests whose programs may come from an unpatched toolchain.
	goUpgrade func(toolchain string) string

	files fs.FS
	// packages is the directory of the agent's packages. They are published from there.
	packages fs.FS
	version  string
	// registryManifest is published under a different name than it has in the repository.
	registryManifest []byte
	// sums are the published checksums, by file.
	sums map[string]string
	// errs are the errors that check has found.
	errs []error
}

func (r *release) errorf(format string, arguments ...any) {
	r.errs = append(r.errs, fmt.Errorf(format, arguments...))
}

// check looks for the files of all platforms, and for errors in them.
func (r *release) check(provider, agent []string, sboms bool) {
	for _, name := range slices.Sorted(maps.Keys(r.sums)) {
		content, err := r.read(name)
		if err != nil {
			r.errorf("%s: %w", name, err)
		} else if sumOf(content) != r.sums[name] {
			r.errorf("%s: its checksum is another one", name)
		}
	}
	r.checkManifest()
	for _, platform := range provider {
		program := project + "_v" + r.version
		if strings.HasPrefix(platform, "windows_") {
			program += ".exe"
		}
		r.checkArchive(fmt.Sprintf("%s_%s_%s.zip", project, r.version, platform), platform, unzip,
			[]string{"LICENSE", thirdPartyLicenses}, program, sboms)
	}
	for _, platform := range agent {
		dir := fmt.Sprintf("lvs-agent_%s_%s", r.version, platform)
		files := []string{dir + "/LICENSE", dir + "/CHANGELOG.md", dir + "/packaging/lvs-agent.service",
			dir + "/packaging/lvs-agent-hide-keys.path", dir + "/packaging/lvs-agent-hide-keys.service",
			dir + "/packaging/lvs-agent-shutdown.service", dir + "/packaging/lvs-agent.sysusers", dir + "/" + thirdPartyLicenses}
		r.checkArchive(dir+".tar.gz", platform, untar, files, dir+"/lvs-agent", sboms)
	}
}

// published returns a file of the release. It returns nil if the file or its checksum is missing.
func (r *release) published(name string) []byte {
	if _, ok := r.sums[name]; !ok {
		r.errorf("%s: it has no checksum", name)
		return nil
	}
	content, err := r.read(name)
	if err != nil {
		return nil // check has reported it with the checksums
	}
	return content
}

func (r *release) read(name string) ([]byte, error) {
	if name == r.manifestName() {
		return r.registryManifest, nil
	}
	if ext := path.Ext(name); ext == ".deb" || ext == ".rpm" {
		return fs.ReadFile(r.packages, name)
	}
	return fs.ReadFile(r.files, name)
}

func (r *release) manifestName() string {
	return fmt.Sprintf("%s_%s_manifest.json", project, r.version)
}

func sumOf(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:])
}

// checkManifest checks the manifest, which declares which plugin protocol the provider speaks.
func (r *release) checkManifest() {
	name := r.manifestName()
	content := r.published(name)
	if content == nil {
		return
	}
	var m struct {
		Metadata struct {
			Versions []string `json:"protocol_versions"`
		} `json:"metadata"`
	}
	if err := json.Unmarshal(content, &m); err != nil || !slices.Equal(m.Metadata.Versions, []string{"6.0"}) {
		r.errorf("%s: the protocol versions are %v, and not 6.0 alone: %v", name, m.Metadata.Versions, err)
	}
}

// member is a file in an archive.
type member struct {
	content []byte
	mode    fs.FileMode
}

// checkArchive checks that an archive has these files and the program of its platform, and nothing else.
func (r *release) checkArchive(name, platform string, unpack func([]byte) (map[string]member, error), files []string,
	program string, sboms bool,
) {
	content := r.published(name)
	if content == nil {
		return
	}
	all, err := unpack(content)
	if err != nil {
		r.errorf("%s: %w", name, err)
		return
	}
	if has, want := slices.Sorted(maps.Keys(all)), slices.Sorted(slices.Values(append(files,
		program))); !slices.Equal(has, want) {
		r.errorf("%s: it holds %q, want %q", name, has, want)
		return
	}
	if info := r.checkProgram(name, platform, program, all); info != nil && sboms {
		r.checkSBOM(name+".sbom.json", info)
	}
}

// checkProgram checks how a program was built, and that its licenses accompany it. It returns nil if the file is not a program.
func (r *release) checkProgram(name, platform, program string, all map[string]member) *debug.BuildInfo {
	if all[program].mode.Perm() != 0o755 {
		r.errorf("%s: %s has the mode %s, want 0755", name, program, all[program].mode)
	}
	info, err := buildinfo.Read(bytes.NewReader(all[program].content))
	if err != nil {
		r.errorf("%s: %s: %w", name, program, err)
		return nil
	}
	for setting, want := range map[string]string{"GOOS": strings.Split(platform, "_")[0],
		"GOARCH": strings.Split(platform, "_")[1], "CGO_ENABLED": "0", "-trimpath": "true"} {
		if is := settingOf(info, setting); is != want {
			r.errorf("%s: %s was built with %s=%s, want %s", name, program, setting, is, want)
		}
	}

	r.checkToolchain(name, info)
	r.checkLicenses(name, info, all)
	return info
}

func settingOf(info *debug.BuildInfo, name string) string {
	for _, s := range info.Settings {
		if s.Key == name {
			return s.Value
		}
	}
	return ""
}

// checkSBOM checks that an SBOM lists every module that the program was built from.
func (r *release) checkSBOM(name string, info *debug.BuildInfo) {
	content := r.published(name)
	if content == nil {
		return
	}
	var document struct {
		Version  string `json:"spdxVersion"`
		Packages []struct {
			Name    string `json:"name"`
			Version string `json:"versionInfo"`
		} `json:"packages"`
	}
	if err := json.Unmarshal(content, &document); err != nil || !strings.HasPrefix(document.Version, "SPDX-") {
		r.errorf("%s: it is no SPDX document: %q %v", name, document.Version, err)
		return
	}
	listed := map[string]string{}
	for _, p := range document.Packages {
		listed[p.Name] = p.Version
	}
	for _, module := range info.Deps {
		if listed[module.Path] != module.Version {
			r.errorf("%s: it has %s in version %q, want %s", name, module.Path, listed[module.Path], module.Version)
		}
	}
}

func unzip(content []byte) (map[string]member, error) {
	archive, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return nil, err
	}
	all := map[string]member{}
	for _, f := range archive.File {
		in, err := f.Open()
		if err != nil {
			return nil, err
		}
		data, err := io.ReadAll(in)
		if err := errors.Join(err, in.Close()); err != nil {
			return nil, err
		}
		all[f.Name] = member{data, f.Mode()}
	}
	return all, nil
}

func untar(content []byte) (map[string]member, error) {
	unpacked, err := gzip.NewReader(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	return readTar(unpacked)
}

func readTar(unpacked io.Reader) (map[string]member, error) {
	all, archive := map[string]member{}, tar.NewReader(unpacked)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return nil, err
		}
		if header.Typeflag == tar.TypeDir {
			continue
		}
		data, err := io.ReadAll(archive)
		if err != nil {
			return nil, err
		}
		all[path.Clean(header.Name)] = member{data, header.FileInfo().Mode()}
	}
}
