package view

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// printVIPs prints the details of the named VRRP instances, or else of the featured ones.
func printVIPs(to Screen, c spec.Cluster, names []string, now time.Time) {
	all := overview.VIPs(c)
	shown := overview.Featured(all)
	if len(names) > 0 {
		shown = slices.DeleteFunc(all, func(v overview.VIP) bool { return !slices.Contains(names, v.Name) })
	}

	for _, v := range shown {
		fmt.Fprintln(to)
		to.table(vipTable(v, now))
		for _, m := range v.Moves {
			to.paragraph(plain, fmt.Sprintf("  %s ago, %s", roughly(now.Sub(m.Time)), m))
		}
	}

	if len(names) == 0 && len(shown) < len(all) {
		fmt.Fprintln(to)
		to.paragraph(plain, fmt.Sprintf("Details are shown for %d of %d VRRP instances. For another one, add --instance NAME.", len(shown), len(all)))
	}
}

// vipTable has no line that begins with the name of an object, because scripts find the rows of the other tables that way.
func vipTable(v overview.VIP, now time.Time) table {
	signColors := map[overview.Sign]color{overview.SignOK: green, overview.SignLeave: yellow, overview.SignWarn: yellow, overview.SignBad: red}
	colors := map[string]color{}

	t := table{
		head:   []string{fmt.Sprintf("VIP %s (%s)", dash(spec.FirstFew(spec.Strings(v.Addresses))), v.Name)},
		states: 1,
		until:  1 + len(v.Directors),
		paint:  func(text string) color { return colors[text] },
	}
	for _, d := range v.Directors {
		t.head = append(t.head, d.Name)
	}

	for _, row := range v.Rows() {
		line := []string{"  " + row.Label}
		for _, cell := range row.Cells {
			text := spec.Printable(cellText(cell, now))
			colors[text] = signColors[cell.Sign]
			line = append(line, text)
		}
		t.rows = append(t.rows, line)
	}
	return t
}

func cellText(cell overview.Cell, now time.Time) string {
	text := cell.Text
	if !cell.Ago.IsZero() {
		text += " " + roughly(now.Sub(cell.Ago)) + " ago"
	}
	if !cell.Until.IsZero() {
		text += " for at most " + roughly(cell.Until.Sub(now))
	}
	if cell.Detail != "" {
		text += " (" + cell.Detail + ")"
	}
	return strings.TrimSpace(text)
}

// roughly formats a duration in at most two units. Clock skew can make it negative.
func roughly(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d >= day:
		return fmt.Sprintf("%dd%dh", d/day, d%day/time.Hour)
	case d >= time.Hour:
		return fmt.Sprintf("%dh%dm", d/time.Hour, d%time.Hour/time.Minute)
	}
	return max(0, d).Truncate(time.Second).String()
}

// clusterLine is the status of a director, with the overview of the cluster's VIPs if it is the first one.
type clusterLine struct {
	*spec.Status
	VIPs []overview.VIP `json:"vips,omitempty"`
}

// PrintClusterJSON prints one line for each reachable director.
func PrintClusterJSON(w io.Writer, c spec.Cluster) error {
	var lines []clusterLine
	for _, d := range c.Reachable() {
		lines = append(lines, clusterLine{Status: d.Status})
	}

	if len(lines) > 0 {
		lines[0].VIPs = overview.VIPs(c)
	}
	return PrintJSONLines(w, lines)
}
