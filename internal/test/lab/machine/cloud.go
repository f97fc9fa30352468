package machine

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// AddCloud adds a VM that cloud-init sets up from a NoCloud seed. netplan configures its network.
func AddCloud(n *lab.Network, name string, address netip.Prefix, userData []byte) (*Machine, error) {
	m, err := Add(n, name)
	if err != nil {
		return nil, err
	}
	m.cloudInit = true
	seed := filepath.Join(m.share, "nocloud")
	err = os.Mkdir(seed, 0o700)
	for file, data := range map[string][]byte{
		"meta-data":      fmt.Appendf(nil, "instance-id: %[1]s\nlocal-hostname: %[1]s\n", name),
		"network-config": fmt.Appendf(nil, "version: 2\nethernets:\n  eth0: {addresses: [%q], accept-ra: false}\n", address),
		"user-data":      userData,
	} {
		err = errors.Join(err, os.WriteFile(filepath.Join(seed, file), data, 0o600))
	}
	return m, err
}

// installSeed runs before cloud-init. The VM has no route to a mirror, so apt gets no sources.
const installSeed = `mkdir -p /var/lib/cloud/seed && cp -r /run/lab/nocloud /var/lib/cloud/seed/
rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*
`

// Destroy shuts down the VM and deletes its disk, so that its name can be reused.
func (m *Machine) Destroy(ctx context.Context) error {
	if _, err := m.Output(ctx, "systemctl", "poweroff"); err != nil && !errors.Is(err, errWentDown) {
		return err
	}
	m.mu.Lock()
	exited := m.kernel.Exited
	m.mu.Unlock()
	select {
	case <-exited:
	case <-ctx.Done():
		return fmt.Errorf("shut %s down: %w", m.name, ctx.Err())
	}
	return errors.Join(m.PowerCut(), os.RemoveAll(m.dir))
}
