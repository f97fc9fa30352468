// Command bench-api measures the API of the active director of a pair, on an isolated network:
//
//   - writes of single real servers, each acknowledged once it is on disk and in the table
//   - reads of an unchanged snapshot, compared with a bare net/http server
//   - the timing of the pair's adverts on the wire during both
//
// It prints result tables, and exits with status 1 if a bound is missed.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// settings are the flags.
type settings struct {
	agent    string
	parts    *bench.Parts
	duration time.Duration
	routers  int
	services int
	servers  int
	writes   int
	writers  int
	reads    int
	readers  int
	inside   string // what this process is for; set by the one that started it
	plain    plainServer
}

// parts are the parts that can be measured, in that order.
func parts() []string { return []string{"writes", "reads"} }

// plainServerCommand is the value of -inside for the process of the plain server.
const plainServerCommand = "plain"

func main() { bench.Main("bench-api", run) }

func run(ctx context.Context) (status int, err error) {
	s, wanted, err := readFlags()
	if err != nil {
		return 0, err
	}
	if s.inside == plainServerCommand {
		return 0, s.plain.serve(ctx)
	}
	if !lab.HasRoot() {
		return 0, errors.New("network namespaces of this kernel are wanted, and so root: a guest has no time to " +
			"measure with")
	}
	dir, err := os.MkdirTemp("", "lvs-bench-api-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if lab.HasIPVS() {
		fmt.Println("with this kernel's IPVS:")
	} else {
		fmt.Println("this kernel has no IPVS: the agent keeps the table in memory; all else is as ever")
		s.agent += "-memoryipvs"
	}
	p, err := newPair(ctx, s, dir)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, p.close()) }()
	return s.parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		return map[string]func(context.Context, settings, *pair, *bench.Report) error{
			"writes": measureWrites, "reads": measureReads,
		}[part](ctx, s, p, r)
	})
}

func readFlags() (s settings, wanted []string, err error) {
	flag.StringVar(&s.agent, "agent", filepath.Join("bin", "lvs-agent"),
		"the agent's program; with -memoryipvs behind its name, the one for a kernel without IPVS")
	s.parts = bench.PartsFlag("api", parts(), parts())
	flag.DurationVar(&s.duration, "duration", 20*time.Second, "how long each load lasts")
	flag.IntVar(&s.routers, "routers", 10, "virtual routers that advertise every 100ms")
	flag.IntVar(&s.services, "services", 100, "virtual servers")
	flag.IntVar(&s.servers, "servers", 10, "real servers of each")
	flag.IntVar(&s.writes, "writes", 2000, "writes a second of the part writes")
	flag.IntVar(&s.writers, "writers", 16, "clients that write")
	flag.IntVar(&s.reads, "reads", 20000, "reads a second that the part reads is to come to")
	flag.IntVar(&s.readers, "readers", 32, "clients that read")
	flag.StringVar(&s.inside, "inside", "", "for the program's own use")
	flag.StringVar(&s.plain.cert, "cert", "", "for the program's own use")
	flag.StringVar(&s.plain.key, "key", "", "for the program's own use")
	flag.StringVar(&s.plain.listen, "listen", "", "for the program's own use")
	flag.Parse()
	if wanted, err = s.parts.Wanted(); err != nil {
		return s, nil, err
	}
	if min(s.routers, s.services, s.servers, s.writes, s.writers, s.reads, s.readers) < 1 || s.routers > 255 ||
		s.services > 60000 || s.servers > 200 {
		return s, nil, errors.New("-routers is 1 to 255, -services 1 to 60000, -servers 1 to 200, and all others 1 or more")
	}
	s.agent, err = filepath.Abs(s.agent)
	return s, wanted, err
}
