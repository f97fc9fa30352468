package lab

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// BIRD is the routing daemon BIRD on a host.
type BIRD struct {
	host *Host
	dir  string
	root unpacked
	log  LogBuffer
}

// FindBIRD returns an error with installation instructions if BIRD is not found.
func FindBIRD() error {
	_, err := findBIRD()
	return err
}

func findBIRD() (unpacked, error) { return findUnpacked("bird", "usr/sbin/bird") }

// StartBIRD starts BIRD with the given configuration, and waits until it accepts commands. It runs until ctx is canceled.
func (h *Host) StartBIRD(ctx context.Context, config string) (*BIRD, error) {
	root, err := findBIRD()
	if err != nil {
		return nil, err
	}
	b := &BIRD{host: h, root: root}
	if b.dir, err = os.MkdirTemp(h.network.Dir(), h.name+"-bird-"); err != nil {
		return nil, fmt.Errorf("start BIRD on %s: %w", h.name, err)
	}
	file := filepath.Join(b.dir, "bird.conf")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		return nil, fmt.Errorf("start BIRD on %s: %w", h.name, err)
	}
	cmd := h.Command(ctx, root.file("usr/sbin/bird"), "-f", "-c", file, "-s", b.socket())
	cmd.Env = root.environment()
	cmd.Stdout, cmd.Stderr = &b.log, &b.log
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start BIRD on %s: %w", h.name, err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for {
		if _, err := b.Run(ctx, "show status"); err == nil {
			return b, nil
		}
		select {
		case err := <-ended:
			return nil, fmt.Errorf("BIRD on %s ended: %w\n%s", h.name, err, b.log.String())
		case <-ctx.Done():
			return nil, fmt.Errorf("BIRD on %s takes no commands: %w\n%s", h.name, context.Cause(ctx), b.log.String())
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func (b *BIRD) socket() string { return filepath.Join(b.dir, "control") }

// Run runs a BIRD command, such as "show protocols all", and returns its output.
func (b *BIRD) Run(ctx context.Context, command string) (string, error) {
	cmd := b.host.Command(ctx, append([]string{b.root.file("usr/sbin/birdcl"), "-s", b.socket()}, strings.Fields(command)...)...)
	cmd.Env = b.root.environment()
	output, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s\n%s", command, err, output, b.log.String())
	}
	return string(output), nil
}
