package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// exitUnhealthy is the exit status when something is wrong with a director.
const exitUnhealthy exitStatus = 1

func doctorCommand() *cobra.Command {
	var p doctorTarget
	var asJSON bool
	var meant []string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose common problems and suggest fixes",
		Long: "Diagnose common problems on this director and its network, and suggest fixes.\n\n" +
			"The command changes nothing. It takes a few seconds, because it listens for other directors and probes the VIP on\n" +
			"real servers as a client would. It requires root, and also works while the agent is stopped. The exit status is 1\n" +
			"if it finds a problem.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if os.Geteuid() != 0 {
				return errors.New("doctor captures packets and reads the agent's files: run it as root")
			}

			report := doctor.Examine(cmd.Context(), p.collect)
			report.Advice = slices.DeleteFunc(report.Advice, func(f doctor.Finding) bool { return slices.Contains(meant, string(f.Code)) })

			if asJSON {
				data, err := spec.Encode(report)
				if err != nil {
					return err
				}
				fmt.Fprintf(cmd.OutOrStdout(), "%s\n", data)
			} else {
				printReport(cmd.OutOrStdout(), report)
			}

			if len(report.Findings) > 0 {
				return exitUnhealthy
			}
			return nil
		},
	}

	cmd.Flags().StringVar(&p.file, "config", defaultConfigFile, "path to the configuration file")
	cmd.Flags().StringArrayVar(&p.partners, "partner", nil,
		"compare with the director at https://ADDRESS:PORT instead of the known directors; authenticates with LVS_TOKEN, the token file or reader.pem")
	cmd.Flags().StringSliceVar(&meant, "meant", nil, "codes of the advice to omit, such as no_connection_sync")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

// doctorTarget is the director that doctor examines.
type doctorTarget struct {
	file     string
	partners []string
}

func (p doctorTarget) collect(ctx context.Context) *doctor.Director {
	d := &doctor.Director{StateDir: config.DefaultStateDir, Run: sandbox.SystemOutput}
	d.Partners = func(ctx context.Context) ([]*spec.Snapshot, error) {
		others, err := p.readPartners(ctx, d.Own)
		return snapshotsOf(others), err
	}

	c, err := config.Load(p.file)
	d.Unstartable = err
	if err == nil {
		d.StateDir, d.Listen = c.StateDir, c.Listen
		d.Scripts = scriptHost(ctx, c)
	}

	d.Down = p.queryAgent(ctx, d)
	if d.Own != nil {
		d.PartnerEndpoints = peers.Known(&c, d.Own.Partners)
	}

	if d.Down != nil && err == nil && p.file == defaultConfigFile {
		d.Unstartable = errors.Join(daemon.CheckStart(ctx, p.file, c)...)
	}
	return d
}

// queryAgent queries the agent for its desired state and status.
func (p doctorTarget) queryAgent(ctx context.Context, d *doctor.Director) error {
	local, err := (&connection{file: p.file}).open()
	if err != nil {
		return err
	}
	snapshot, err := local.Snapshot(ctx)
	if err != nil {
		return err
	}
	status, err := local.Status(ctx)
	if err != nil {
		return err
	}

	d.Now = local.Status
	d.Own = snapshot
	d.Desired = snapshot.Desired()
	d.Status = *status

	d.Serving = p.judgeNamed(ctx, snapshot)
	if d.Serving != nil {
		return nil
	}

	d.Serving, err = local.Serving(ctx)
	return err
}

// judgeNamed returns the verdict on this director and those of --partner, or nil if none is named or one cannot be read.
func (p doctorTarget) judgeNamed(ctx context.Context, own *spec.Snapshot) *spec.Serving {
	if len(p.partners) == 0 {
		return nil
	}
	others, err := p.readPartners(ctx, own)
	if err != nil {
		return nil // the comparison reports it
	}

	directors := []spec.ClusterDirector{{Name: own.Name, Snapshot: own}}
	for _, other := range others {
		if other.Name != own.Name { // a script may name all directors, this one included
			directors = append(directors, other)
		}
	}
	return serving.Report(directors)
}

// readPartners reads the directors of --partner, or else the known ones.
func (p doctorTarget) readPartners(ctx context.Context, own *spec.Snapshot) ([]spec.ClusterDirector, error) {
	c, err := config.Load(p.file)
	if err != nil {
		return nil, err
	}

	endpoints := peers.Known(&c, own.Partners)
	if len(p.partners) > 0 {
		endpoints = spec.Partners{}
		for _, endpoint := range p.partners {
			endpoints[endpoint] = endpoint
		}
	}
	if len(endpoints) == 0 {
		return nil, errors.New("no other director is known: specify one with --partner https://ADDRESS:8443")
	}

	// A director for which there is no credential does not prevent the comparison with the others.
	var directors []*client.Client
	var openErr error
	for _, name := range slices.Sorted(maps.Keys(endpoints)) {
		director, err := p.open(&c, name, endpoints[name])
		if err != nil {
			openErr = errors.Join(openErr, err)
			continue
		}
		directors = append(directors, director)
	}

	others, err := peers.ReadSnapshots(ctx, directors)
	return others, errors.Join(openErr, err)
}

// snapshotsOf returns the snapshots of the directors that have responded.
func snapshotsOf(directors []spec.ClusterDirector) (all []*spec.Snapshot) {
	for _, d := range directors {
		if d.Snapshot != nil {
			all = append(all, d.Snapshot)
		}
	}
	return all
}

// open connects to another director. Only a director that the operator has named gets a token.
func (p doctorTarget) open(c *config.Config, name, endpoint string) (*client.Client, error) {
	if len(p.partners) == 0 {
		return peers.NewReadClient(c, name, endpoint)
	}

	c.Partners.Endpoints = spec.Partners{name: endpoint}
	c.Partners.CAFile = cmp.Or(os.Getenv("LVS_CA_CERT_FILE"), c.Partners.CAFile)
	token := cmp.Or(os.Getenv("LVS_TOKEN"), readToken(filepath.Dir(p.file)))
	if token == "" {
		return peers.NewReadClient(c, name, endpoint)
	}

	access, err := peers.Access(c, name, endpoint)
	if err != nil {
		return nil, err
	}
	access.Token = token
	access.Timeout = 0 // the client's default
	return client.New(access)
}

func printReport(w io.Writer, r doctor.Report) {
	for _, f := range r.Findings {
		printFinding(w, "", f)
		fmt.Fprintln(w)
	}

	if len(r.Findings) == 0 {
		fmt.Fprintln(w, "no problems found")
	}
	for _, u := range r.Unseen {
		fmt.Fprintf(w, "not checked: %s: %s\n", u.Name, printableLines(u.Reason))
	}
	for _, f := range r.Advice {
		printFinding(w, "\nadvice: ", f)
	}
}

func printFinding(w io.Writer, prefix string, f doctor.Finding) {
	fmt.Fprintf(w, "%s%s\n    %s\n", prefix, f.Where, strings.ReplaceAll(printableLines(f.Cause), "\n", "\n    "))
	if f.Remedy != "" {
		fmt.Fprintf(w, "    -> %s\n", strings.ReplaceAll(printableLines(f.Remedy), "\n", "\n       "))
	}
}
