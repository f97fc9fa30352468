package sandbox

import (
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"strconv"
	"syscall"
)

// account is the user that runs programs. nil is the agent's own user.
type account struct {
	name     string
	uid, gid uint32
}

// lookupAccount looks up a user on this host.
func lookupAccount(name string) (*account, error) {
	u, err := user.Lookup(name)
	if err != nil && errnoOf(err) == 0 {
		// The C library reports an unknown user when it has no file descriptor to read the database with.
		if _, unreadable := os.ReadFile("/etc/passwd"); unreadable != nil && !os.IsNotExist(unreadable) {
			err = unreadable
		}
	}
	if errnoOf(err) != 0 {
		return nil, fmt.Errorf("look up the user %q: %w", name, err)
	}
	if err != nil {
		return nil, fmt.Errorf(
			"the user %q, which runs scripts, does not exist on this director: create it",
			name,
		)
	}

	uid, err1 := strconv.ParseUint(u.Uid, 10, 32)
	gid, err2 := strconv.ParseUint(u.Gid, 10, 32)
	if err1 != nil || err2 != nil {
		return nil, fmt.Errorf("the user %q has the non-numeric IDs %s and %s", name, u.Uid, u.Gid)
	}
	return &account{name: name, uid: uint32(uid), gid: uint32(gid)}, nil
}

// String returns the user's name.
func (a *account) String() string {
	if a != nil {
		return a.name
	}
	if self, err := user.Current(); err == nil {
		return self.Username
	}
	return strconv.Itoa(os.Geteuid())
}

// credential has no supplementary groups.
func (a *account) credential() *syscall.Credential {
	if a == nil {
		return nil
	}
	return &syscall.Credential{Uid: a.uid, Gid: a.gid}
}

// mayRun reports why the file's mode does not allow the account to execute it.
func (a *account) mayRun(path string, info fs.FileInfo) error {
	if a == nil || a.uid == 0 {
		return nil
	}

	stat := info.Sys().(*syscall.Stat_t)
	need := fs.FileMode(0o001)
	switch {
	case stat.Uid == a.uid:
		need = 0o100
	case stat.Gid == a.gid:
		need = 0o010
	}

	if info.Mode().Perm()&need == 0 {
		return fmt.Errorf(
			"%s is not executable by %s, the user that runs scripts (mode %#o): chmod 0755 %s",
			path,
			a.name,
			info.Mode().Perm(),
			path,
		)
	}
	return nil
}
