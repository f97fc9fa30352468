package machine

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/internal/uml"
)

// AddBare adds a diskless VM to the network. It has its own kernel, processes and interfaces, but uses the host's files
// except for /run and /dev/shm, so nothing needs to be installed. It boots in a second or two, and runs no services.
func AddBare(n *lab.Network, name string, addresses ...netip.Prefix) (*Machine, error) {
	m, err := Add(n, name, addresses...)
	if err == nil {
		m.bare = true
	}
	return m, err
}

//go:embed bare.sh
var machineBare []byte

// hostFiles returns the kernel arguments for booting from the host's file system.
func (m *Machine) hostFiles(context.Context) (words []string, err error) {
	var script bytes.Buffer
	script.Write(uml.InitPrologue)
	fmt.Fprintf(&script, "name=%s share=%s\n", uml.Quote(m.name), uml.Quote(m.share))
	for i, c := range m.cables {
		fmt.Fprintf(&script, "ip link set vec%d name eth%d\n", i, i)
		for _, a := range c.addresses {
			fmt.Fprintf(&script, "ip address add %s dev eth%d\n", a, i)
		}
		fmt.Fprintf(&script, "ip link set eth%d up\n", i)
	}
	script.Write(machineBare)
	init := filepath.Join(m.dir, "init")
	return []string{"root=/dev/root", "rootfstype=hostfs", "rootflags=/", "init=" + init},
		os.WriteFile(init, script.Bytes(), 0o755)
}
