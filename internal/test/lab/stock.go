package lab

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/internal/qemu"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/internal/uml"
)

// FindStockKernel reports what is missing to boot a Guest with Stock.
func FindStockKernel() error {
	_, err := findStockKernel()
	return errors.Join(err, checkInstalled(map[string]string{qemu.Program: "qemu-system-x86", "nft": "nftables"}))
}

func findStockKernel() (unpacked, error) { return findUnpacked("kernel", "boot/lab-kernel") }

// startStock boots the distribution's kernel, and returns a function with the end of its console output.
func (g Guest) startStock(ctx context.Context, work string, serial *os.File) (exited chan struct{}, console func() string, err error) {
	kernel, err := findStockKernel()
	if err != nil {
		return nil, nil, err
	}
	dir, err := filepath.Abs(string(kernel))
	if err != nil {
		return nil, nil, err
	}
	cmd, err := qemu.Machine{Kernel: dir, Work: work, Memory: g.memory(), Serial: serial, CountInstructions: g.CountInstructions}.Command(ctx)
	if err != nil {
		return nil, nil, err
	}
	output, started := &uml.TailBuffer{}, make(chan error, 1)
	cmd.Stdout, cmd.Stderr, exited = output, output, make(chan struct{})
	go func() {
		defer close(exited)
		_ = onOwnThread(func() error { // the guest exits with the thread that started it
			err := cmd.Start()
			if started <- err; err != nil {
				return err
			}
			return cmd.Wait() // the status file has the result
		})
	}()
	return exited, output.String, <-started
}
