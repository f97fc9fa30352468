package main

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"sync"
	"syscall"

	"github.com/coreos/go-systemd/v22/journal"
	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/control/handover"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/loglimit"
)

// defaultConfigFile is the default of --config.
const defaultConfigFile = "/etc/lvs-agent/agent.hcl"

func runCommand() *cobra.Command {
	var file, listen string
	var dev bool
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run the agent in the foreground",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runDaemon(cmd.Context(), func() (config.Config, error) { return load(cmd, file, dev, listen) })
		},
	}

	cmd.Flags().StringVar(&file, "config", defaultConfigFile, "path to the configuration file")
	cmd.Flags().BoolVar(
		&dev,
		"dev",
		false,
		"development mode: in-memory data plane, loopback listener, no privileges required, no state saved",
	)
	cmd.Flags().StringVar(&listen, "listen", config.DefaultListen, "listen address for --dev: 127.0.0.1:PORT or unix:///PATH")
	return cmd
}

// runDaemon prepares the process and runs the agent until it stops or another process has taken over.
func runDaemon(ctx context.Context, loadConfig func() (config.Config, error)) error {
	// This comes first, so that a SIGUSR2 during startup is not lost.
	requests := onUpgradeSignal()

	from, err := handover.FromEnvironment()
	if err != nil {
		return err
	}
	c, err := loadConfig()
	if err != nil {
		if from != nil {
			from.Refuse(err)
		}
		return err
	}
	raiseGOMAXPROCS()

	level := &slog.LevelVar{}
	output := &logOutput{to: os.Stderr}
	defer output.flush(logFlushTimeout)
	log := loggerAt(output, level, c.Log)
	output.reportDropped = func(lines int) { log.Warn("dropped log lines because the log reader was blocked", "lines", lines) }

	reload := func() (config.Config, error) {
		c, err := loadConfig()
		if err == nil {
			level.Set(levelOf(c.Log))
		}
		return c, err
	}

	warnIfUnpatched(log, runtime.Version())
	if warning := daemon.OmittedAccess(c); warning != "" {
		log.Warn(warning)
	}
	if err := limitMemory(log); err != nil {
		log.Warn("cannot apply the cgroup memory limit", "error", err)
	}

	// The next agent needs the capabilities that no other child may inherit.
	next := currentProgram(ambientCapabilities())
	if err := dropAmbientCapabilities(); err != nil {
		return err
	}

	// Locking reads the whole binary from disk, which must not delay the first advert after a crash.
	go func() {
		if err := lockBinary(); err != nil {
			log.Debug("the binary is not locked in memory", "error", err) // doctor gives advice
		}
	}()

	a, err := newAgent(ctx, c, from, log)
	for err == nil {
		err = runOne(ctx, a, next, requests, reload, log)
		switch {
		case errors.Is(err, daemon.ErrHandedOver):
			return nil
		case errors.Is(err, daemon.ErrRestored):
			a, err = daemon.New(c, version, log)
		default:
			return err
		}
	}
	return err
}

// newAgent returns a new agent, which takes over from another process if there is one.
func newAgent(
	ctx context.Context,
	c config.Config,
	from *handover.Predecessor,
	log *slog.Logger,
) (*daemon.Agent, error) {
	if from != nil {
		return daemon.NewSuccessor(ctx, c, version, log, from)
	}
	return daemon.New(c, version, log)
}

// runOne runs an agent and keeps the service manager informed.
func runOne(
	ctx context.Context,
	a *daemon.Agent,
	next handover.Program,
	requests <-chan os.Signal,
	reload func() (config.Config, error),
	log *slog.Logger,
) (err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	var notifying sync.WaitGroup
	notifying.Go(func() { notifyManager(ctx, a, log) })
	a.Upgradable(next, func(pid int) { notifyOfSuccessor(pid, log) })
	a.SupervisedBy(daemon.Supervisor{ExtendStop: stopExtender(log), Hurry: secondSignal(ctx)})
	notifying.Go(func() { upgradeOnSignal(ctx, a, requests) })

	stopReloads := serveReloads(ctx, a, reload, log)
	stopEvacuations := serveEvacuations(ctx, a, log)
	defer func() {
		cancel(err)
		stopReloads()
		stopEvacuations()
		notifying.Wait()
	}()

	return a.Run(ctx)
}

// secondSignal returns a channel that is closed by a signal to stop which arrives after the context is done.
func secondSignal(first context.Context) <-chan struct{} {
	second := make(chan struct{})
	context.AfterFunc(first, func() {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		<-ctx.Done()
		close(second)
	})
	return second
}

func load(cmd *cobra.Command, file string, dev bool, listen string) (config.Config, error) {
	if !dev {
		if cmd.Flags().Changed("listen") {
			return config.Config{}, errors.New("--listen requires --dev: otherwise, set listen in the configuration file")
		}
		return config.Load(file)
	}

	if cmd.Flags().Changed("config") {
		return config.Config{}, errors.New(
			"--dev cannot be combined with --config: to use an in-memory data plane with other settings, set dataplane = \"memory\" " +
				"in the configuration file",
		)
	}
	return config.Dev(listen)
}

// logger returns a logger to standard error, which systemd collects.
func logger(c config.Log) *slog.Logger { return loggerAt(os.Stderr, &slog.LevelVar{}, c) }

func levelOf(c config.Log) (level slog.Level) {
	_ = level.UnmarshalText([]byte(c.Level)) // config.Validate has checked it
	return level
}

// loggerAt returns a logger whose level can be changed.
func loggerAt(stderr io.Writer, level *slog.LevelVar, c config.Log) *slog.Logger {
	level.Set(levelOf(c))
	options := &slog.HandlerOptions{Level: level}
	format := func(w io.Writer) slog.Handler { return slog.NewTextHandler(w, options) }
	if c.Format == "json" {
		format = func(w io.Writer) slog.Handler { return slog.NewJSONHandler(w, options) }
	}

	handler := format(stderr)
	if toJournal, err := journal.StderrIsJournalStream(); err == nil && toJournal {
		handler = newPriorityHandler(stderr, format)
	}
	return slog.New(loglimit.NewHandler(handler))
}
