package idiom

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// UnitProperties is the option of systemctl show that prints Host.Unit.
const UnitProperties = "--property=LoadState,ProtectHome,ProtectSystem,ReadWritePaths,AmbientCapabilities"

// Host is the director that runs the scripts. The zero value is this host, with the packaged unit.
type Host struct {
	// Copies returns where this host may have a copy of a director's file, the best place first. It is nil on the director.
	Copies func(file string) []string
	// Unit has the settings of the agent's service, which an operator may have relaxed.
	Unit string
	// Account returns what agent.hcl grants a command. It is nil before there is such a file, as during a conversion.
	Account func(command []string) (_ Account, exists bool)
	// Daemons returns the command lines of the running daemons. It is nil for a conversion, which may run on any host.
	Daemons func() [][]string
}

func (h Host) isDirector() bool { return h.Copies == nil }

// maxScript is the size limit of a script in bytes. It also bounds the parser's recursion.
const maxScript = 128 << 10

// read returns the beginning of a director's file, which exceeds maxScript if the file does.
func (h Host) read(file string) (string, error) {
	places := []string{file}
	if !h.isDirector() {
		places = h.Copies(file)
	}

	for _, place := range places {
		if text, err := readRegular(place); !errors.Is(err, fs.ErrNotExist) {
			return text, err
		}
	}
	return "", fs.ErrNotExist
}

func readRegular(name string) (string, error) {
	// Opening a FIFO would block.
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return "", errors.New("it is not a regular file")
	}

	file, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()

	text, err := io.ReadAll(io.LimitReader(file, maxScript+1))
	return string(text), err
}

// setting returns a setting of the unit, or "" if it is unknown.
func (h Host) setting(name string) string {
	if isMissing := among("LoadState=not-found", h.Unit); isMissing {
		return ""
	}

	for line := range strings.Lines(h.Unit) {
		if value, found := strings.CutPrefix(line, name+"="); found {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

func (h Host) hasCapability(name string) bool { return among(name, h.setting("AmbientCapabilities")) }

const homes = "/root /home /run/user ~"

// hides reports whether ProtectHome= hides a file.
func (h Host) hides(file string) bool {
	inHome := isInside(file, homes) || namedHome.MatchString(file)
	return inHome && !among(h.setting("ProtectHome"), "no read-only")
}

var namedHome = regexp.MustCompile(`^~([a-z_][\w.-]*)(/.*)`)

// resolve replaces ~USER, and follows a link that leads into a home directory. Only the director can do either.
func (h Host) resolve(file string) string {
	if !h.isDirector() {
		return file
	}

	if match := namedHome.FindStringSubmatch(file); match != nil {
		if account, err := user.Lookup(match[1]); err == nil {
			file = account.HomeDir + match[2]
		}
	}
	if !path.IsAbs(file) {
		return file
	}

	if target, err := filepath.EvalSymlinks(file); err == nil && h.hides(target) {
		return target
	}
	return file
}

// allowsPing reports whether a user's group may send echo requests without a capability (icmp(7)).
func (h Host) allowsPing(name string) bool {
	account, err := user.Lookup(name)
	if err != nil || !h.isDirector() {
		return false
	}

	groups, _ := h.read("/proc/sys/net/ipv4/ping_group_range") // without it, the scan fails
	var lowest, highest, own int64
	_, err = fmt.Sscan(groups+" "+account.Gid, &lowest, &highest, &own)
	return err == nil && lowest <= own && own <= highest
}

// isReadOnly reports whether the unit prevents writes to a file.
func (h Host) isReadOnly(file string) bool {
	inSystem := isInside(file, "/etc /usr /boot /efi /bin /sbin /lib") && h.setting("ProtectSystem") != "no"
	inHome := isInside(file, homes) && h.setting("ProtectHome") != "no"
	exceptions := strings.ReplaceAll(" "+h.setting("ReadWritePaths"), " -", " ")
	return (inSystem || inHome) && !isInside(file, exceptions)
}

// Permission bits, as for "others".
const (
	mayRead   fs.FileMode = 4
	mayWrite  fs.FileMode = 2
	maySearch fs.FileMode = 1
)

// deniesRoot reports whether root needs CAP_DAC_OVERRIDE for an access. Only the director has the owners of its files.
func (h Host) deniesRoot(file string, access fs.FileMode) bool {
	if !h.isDirector() || !path.IsAbs(file) || h.hasCapability("cap_dac_override") {
		return false
	}

	for file = path.Clean(file); file != "/"; file = path.Dir(file) {
		info, err := os.Stat(file)
		if connects := err == nil && info.Mode().Type() == fs.ModeSocket; connects {
			access = mayWrite
		}
		if err == nil && rootPermissions(info)&access == 0 {
			return true
		}
		if createsFile := err != nil && access == mayWrite; !createsFile {
			access = maySearch
		}
	}
	return false
}

func rootPermissions(info fs.FileInfo) fs.FileMode {
	switch owner := info.Sys().(*syscall.Stat_t); {
	case owner.Uid == 0:
		return info.Mode().Perm() >> 6
	case owner.Gid == 0:
		return info.Mode().Perm() >> 3
	}
	return info.Mode().Perm()
}

// isInside reports whether a file is in one of the directories, which are separated by spaces.
func isInside(file, directories string) bool {
	return slices.ContainsFunc(strings.Fields(directories), func(dir string) bool {
		return strings.HasPrefix(path.Clean(file)+"/", path.Clean(dir)+"/")
	})
}
