package probe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path"
	"regexp"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/redact"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Environment variables of a script that checks a real server.
const (
	EnvVirtualServer = "LVS_VIRTUAL_SERVER" // name of the virtual server: web
	EnvServerAddress = "LVS_SERVER_ADDRESS" // 192.0.2.21, 2001:db8::21
	EnvServerPort    = "LVS_SERVER_PORT"    // 80
)

// scriptProbe runs a check script for a real server.
type scriptProbe struct {
	network Network
	service string
	script  ServerScript
}

// Probe implements kind.
func (p scriptProbe) Probe(ctx context.Context, server netip.AddrPort) error {
	if p.script.Missing() {
		return fmt.Errorf("check script %q does not exist on this director", p.script.Name)
	}

	// Only a program learns which server is checked.
	if len(p.script.Command) == 0 && p.script.Content == "" {
		return p.network.Script(ctx, p.script.Spec())
	}

	command := sandbox.Command{Content: p.script.Content, OnKilled: notesOf(ctx).noteKilled, Environment: []string{
		EnvVirtualServer + "=" + p.service,
		EnvServerAddress + "=" + server.Addr().String(),
		fmt.Sprintf("%s=%d", EnvServerPort, server.Port()),
	}}
	if command.Content == "" {
		command.Line = spec.CommandFor(p.script.Command, server)
		command.Written = p.script.Command
	}

	err := p.network.Sandbox.Run(ctx, command)
	if shellCannotFork(err) {
		return localError{scriptReason(err, command)}
	}
	if exit, ok := errors.AsType[*sandbox.ExitError](err); ok && p.script.DynamicWeight && exit.Status >= lowestWeight {
		ReportWeight(ctx, exit.Status-lowestWeight)
		return nil
	}
	return scriptReason(err, command)
}

// ReportWeight gives the server of a round a weight, if the round passes.
func ReportWeight(ctx context.Context, weight int) { notesOf(ctx).weight.Store(&weight) }

// forkFailure matches the last line of dash, BusyBox ash and bash when they cannot start a process. It is strict because
// a script may also print a similar message from the server.
var forkFailure = regexp.MustCompile(
	`^\S+: (\d+: Cannot fork|(line \d+: )?(can't )?fork: (retry: )?(Resource temporarily unavailable|Cannot allocate memory))$`)

// shellCannotFork reports whether a script started but could not run its commands. Its exit status is then the shell's,
// and neither the script's result nor a weight.
func shellCannotFork(err error) bool {
	if exit, ok := errors.AsType[*sandbox.ExitError](err); ok {
		return forkFailure.MatchString(exit.Line)
	}

	// bash keeps retrying until it is killed at the timeout.
	ended, ok := errors.AsType[*sandbox.EndedError](err)
	return ok && forkFailure.MatchString(ended.Line)
}

// lowestWeight is the exit status for weight 0, like that of keepalived's misc_dynamic.
const lowestWeight = 2

// scriptReason returns why a script failed, or nil.
func scriptReason(err error, c sandbox.Command) error {
	// The placeholders in the arguments stand for the server, which is no secret.
	script := spec.CheckScript{Command: c.Line, Content: c.Content}
	if c.Written != nil {
		script.Command = c.Written
	}
	sandbox.EditOutput(err, func(line string) string { return redact.Sensitive(line, script) })

	var timeout TimeoutError
	if ended, ok := errors.AsType[*sandbox.EndedError](err); ok && errors.As(err, &timeout) {
		ended.Cause = errors.New(spec.ReasonKilledAtTimeout + timeout.After.String())
		return ended
	}

	if exit, ok := errors.AsType[*sandbox.ExitError](err); ok && !exit.MaySignalOthers() && signalsOthers(exit, c) {
		remedy := `a script cannot signal the processes of other users: to check that one is running, use process = "NAME" instead of the command`
		if exit.Remedy != "" {
			remedy += "; or " + exit.Remedy
		}
		exit.Remedy = remedy
	}
	return err
}

var (
	// notSignalled matches the message of kill, killall and pkill for a process of another user.
	notSignalled = regexp.MustCompile(`(?i)(\bp?kill|\(\d+\)).*operation not permitted`)
	// signalsNothing matches commands that only check for a process, such as killall -0 haproxy.
	signalsNothing = regexp.MustCompile(`(?m)^[^#\n]*\bp?kill(all)?\b.*\s-(0|s 0)\b`)
)

// maxScript is the number of bytes of a program that ProgramText reads.
const maxScript = 64 << 10

// signalsOthers reports whether a script failed because it may not signal a process. It looks at the script's output,
// or at its text if there was none.
func signalsOthers(exit *sandbox.ExitError, c sandbox.Command) bool {
	if exit.Line != "" {
		return notSignalled.MatchString(exit.Output) // killall prints another message after it
	}
	return signalsNothing.MatchString(ProgramText(c.Content, c.Line))
}

// ProgramText returns an inline script, or else the start of a command's program. It is "" if that cannot be read.
func ProgramText(content string, command []string) string {
	if content != "" {
		return content
	}

	// Opening a FIFO would block.
	if info, err := os.Stat(command[0]); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	file, err := os.Open(command[0])
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }()

	text, _ := io.ReadAll(io.LimitReader(file, maxScript)) // a part is as useful
	return string(text)
}

// SuggestProcess returns advice for a command that only looks for a process, to be appended to why it cannot run. It
// returns "" for other commands.
func SuggestProcess(command []string) string {
	if len(command) < 2 || !slices.Contains([]string{"killall", "pkill", "pgrep", "pidof"}, path.Base(command[0])) {
		return ""
	}
	return fmt.Sprintf(
		"; or write process = %q instead of the command, which passes while it runs",
		command[len(command)-1],
	)
}
