package probe

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// linkAttempts is how often a link is resolved before its target counts as missing. Kubernetes updates a ConfigMap by
// switching the link ..data and deleting its former target, which can happen in the middle of a read.
const linkAttempts = 3

// readLinkedFile reads the regular file to which a symbolic link leads. That file must be in or below the link's directory,
// so that a user who can write there cannot have the agent read other files.
func readLinkedFile(link string, limit int64) (data []byte, err error) {
	for range linkAttempts {
		data, err = readLinkTarget(link, limit)
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return data, err
}

func readLinkTarget(link string, limit int64) ([]byte, error) {
	directory, err := filepath.EvalSymlinks(filepath.Dir(link))
	if err != nil {
		return nil, err
	}
	target, err := filepath.EvalSymlinks(link)
	if err != nil {
		return nil, err
	}

	name, err := filepath.Rel(directory, target)
	if err != nil || !filepath.IsLocal(name) {
		return nil, fmt.Errorf("%s is a symbolic link that leads outside its directory: use the path of its target instead", link)
	}

	// The root confines the read even if a part of the path has become a link in the meantime.
	root, err := os.OpenRoot(directory)
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }() // it was only read

	return fileTree{root.Lstat, root.OpenFile}.readRegularFile(name, limit)
}
