// Command package-files writes the generated files of the agent's packages: man pages, completions, changelogs, and the
// script that checks the layout of the state. It runs in the repository's root, on any operating system.
package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

func main() {
	dir := flag.String("dir", "bin/package-files", "output `directory`")
	version := flag.String("version", "", "the package's version")
	epoch := flag.Int64("epoch", 0, "the package's date, in `seconds` since 1970")
	flag.Parse()

	if err := run(*dir, *version, time.Unix(*epoch, 0)); err != nil {
		fmt.Fprintln(os.Stderr, "package-files:", err)
		os.Exit(1)
	}
}

func run(dir, version string, date time.Time) error {
	all, err := generate(os.DirFS("."), version, date)
	if err != nil {
		return err
	}

	for name, content := range all {
		if err := write(filepath.Join(dir, name), content); err != nil {
			return err
		}
	}
	return nil
}

func write(path string, content []byte) (err error) {
	if filepath.Ext(path) == ".gz" {
		if content, err = compress(content); err != nil {
			return err
		}
	}

	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o644)
}

func compress(text []byte) ([]byte, error) {
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		return nil, err
	}

	_, err = w.Write(text)
	err = errors.Join(err, w.Close())
	return packed.Bytes(), err
}
