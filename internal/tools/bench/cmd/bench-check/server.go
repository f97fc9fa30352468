package main

import (
	"bufio"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// Server ports: one only accepts, one serves HTTP, and one is closed.
const (
	portTCP    = 8080
	portHTTP   = 8081
	portClosed = 8082
)

// serverAddress returns the ith loopback address. One listener serves them all.
func serverAddress(i int) netip.Addr {
	return netip.AddrFrom4([4]byte{127, 1, byte(i >> 8), byte(i)})
}

// serversOn returns n servers that listen on the same port.
func serversOn(port uint16, n int) []netip.AddrPort {
	servers := make([]netip.AddrPort, n)
	for i := range servers {
		servers[i] = netip.AddrPortFrom(serverAddress(i), port)
	}
	return servers
}

// startServer starts the process that is checked, whose cost is not counted.
func startServer(ctx context.Context) (stop func(), err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, self, "-inside", insideServer)
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	ready, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	stop = func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	if _, err := bufio.NewReader(ready).ReadString('\n'); err != nil {
		stop()
		return nil, errors.New("the servers did not start")
	}
	return stop, nil
}

// serve accepts connections until the process is killed.
func serve(ctx context.Context) error {
	useRealtimePriority()
	tcp, err := listen(portTCP)
	if err != nil {
		return err
	}
	http, err := listen(portHTTP)
	if err != nil {
		return err
	}
	go accept(tcp, func(c net.Conn) { _ = c.Close() })
	go accept(http, func(c net.Conn) { go respond(c) })
	if _, err := os.Stdout.WriteString("ready\n"); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

// listen listens on a port of all addresses.
func listen(port uint16) (net.Listener, error) {
	return net.ListenTCP("tcp4", net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.IPv4Unspecified(), port)))
}

func accept(l net.Listener, do func(net.Conn)) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		do(c)
	}
}

// respond responds to any request with a short page.
func respond(c net.Conn) {
	defer func() { _ = c.Close() }()
	request := make([]byte, 4<<10)
	if _, err := c.Read(request); err == nil {
		_, _ = c.Write([]byte("HTTP/1.1 200 OK\r\nContent-Length: 3\r\nConnection: close\r\n\r\nok\n"))
	}
}

// threads returns the ids of the threads of this process.
func threads() (ids []int, err error) {
	entries, err := os.ReadDir("/proc/self/task")
	for _, entry := range entries {
		if id, bad := strconv.Atoi(entry.Name()); bad == nil {
			ids = append(ids, id)
		}
	}
	return ids, err
}

// useRealtimePriority raises the priority of this process if permitted, to reduce noise from other work on the host.
func useRealtimePriority() {
	ids, _ := threads()
	for _, id := range ids {
		_ = unix.SchedSetAttr(id, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_RR, Priority: 1}, 0)
	}
}
