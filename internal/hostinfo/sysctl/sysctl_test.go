package sysctl

import (
	"errors"
	"io/fs"
	"os"
	"strconv"
	"testing"
)

func TestKey_KeepsDotsInInterfaceNames(t *testing.T) {
	t.Parallel()
	for name, key := range map[string]Key{
		"net.ipv4.ip_forward":            "net/ipv4/ip_forward",
		"net.ipv4.conf.eth0/5.rp_filter": IPv4Conf("eth0.5", "rp_filter"),
		"net.ipv6.conf.all.forwarding":   IPv6Conf("all", "forwarding"),
	} {
		if Named(name) != key || key.String() != name {
			t.Errorf("%s has the path %s, and %s has the name %s", name, string(Named(name)), string(key), key)
		}
	}
}

func TestKey_ReadsTheKernel(t *testing.T) {
	t.Parallel()
	if got, err := Named("kernel.ostype").Get(); got != "Linux" || err != nil {
		t.Errorf("ostype is %q, %v", got, err)
	}
	if got, err := Named("kernel.pid_max").Int(); got < os.Getpid() || err != nil {
		t.Errorf("pid_max is %d, %v", got, err)
	}
	if _, err := Named("kernel.ostype").Int(); !errors.Is(err, strconv.ErrSyntax) {
		t.Errorf("text as an integer: %v", err)
	}
	missing := Named("kernel.no_such_parameter")
	_, errGet := missing.Int()
	if errSet := missing.Set("1"); !errors.Is(errGet, fs.ErrNotExist) || !errors.Is(errSet, fs.ErrNotExist) {
		t.Errorf("missing parameter: %v and %v, want fs.ErrNotExist", errGet, errSet)
	}
}
