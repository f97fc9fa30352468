package bench

import (
	"fmt"
	"html"
	"strings"
)

// BarChart is an SVG chart that compares programs. It is legible on a phone and in light and dark themes. It draws its own
// background, because not every page declares its color scheme.
type BarChart struct {
	Title, Subtitle, Footer string
	Groups                  []BarGroup
	// OwnScales draws each group to a scale of its own.
	OwnScales bool
}

// BarGroup is a line whose programs are compared.
type BarGroup struct {
	Name string
	Line Line
}

// The dimensions of a chart, in pixels. Text is legible when a phone shows the chart at two thirds of its size.
const (
	chartWidth  = 480
	chartMargin = 16
	nameWidth   = 114
	barsWidth   = 232
	barHeight   = 14
	barPitch    = 21
)

const chartStyle = `<style>
svg { color-scheme: light dark }
text { font: 14px system-ui, -apple-system, "Segoe UI", Roboto, Helvetica, Arial, sans-serif; fill: #1f2328 }
.title { font-size: 17px; font-weight: 600 }
.quiet { fill: #59636e }
.group { font-weight: 600 }
.back { fill: #ffffff; stroke: #d1d9e0 }
.ours { fill: #0969da }
.peer { fill: #a8b1bb }
.spread { stroke: #1f2328; stroke-width: 1.5 }
@media (prefers-color-scheme: dark) {
text { fill: #f0f6fc }
.quiet { fill: #9198a1 }
.back { fill: #0d1117; stroke: #3d444d }
.ours { fill: #4493f8 }
.peer { fill: #59636e }
.spread { stroke: #f0f6fc }
}
</style>
`

// SVG renders the chart.
func (c BarChart) SVG() string {
	var b strings.Builder
	y := chartMargin + 14
	text := func(x int, class, s string) {
		fmt.Fprintf(&b, `<text x="%d" y="%d" class="%s">%s</text>`+"\n", x, y, class, html.EscapeString(s))
	}
	text(chartMargin, "title", c.Title)
	y += 21
	text(chartMargin, "quiet", c.Subtitle)
	greatest := 0.0
	for _, g := range c.Groups {
		greatest = max(greatest, g.greatest())
	}
	for _, g := range c.Groups {
		y += 30
		text(chartMargin, "group", g.Name)
		scale := greatest
		if c.OwnScales {
			scale = g.greatest()
		}
		y += 2
		for _, v := range g.Line.Of {
			y += barPitch
			text(chartMargin, "quiet", v.Program)
			b.WriteString(bar(v, y-12, scale))
			width := barLength(v.greatest(), scale)
			text(chartMargin+nameWidth+width+8, "", strings.TrimSuffix(g.Line.Unit.Format(v.Median()), " of a core"))
		}
	}
	if c.Footer != "" {
		y += 30
		text(chartMargin, "quiet", c.Footer)
	}
	y += chartMargin
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" role="img">`+
		"\n<title>%s</title>\n%s"+`<rect class="back" x="0.5" y="0.5" width="%d" height="%d" rx="6"/>`+"\n%s</svg>\n",
		chartWidth, y, html.EscapeString(c.Alt()), chartStyle, chartWidth-1, y-1, b.String())
}

// bar draws the median of a program, and a line from its minimum to its maximum.
func bar(v Values, y int, scale float64) string {
	const from = chartMargin + nameWidth
	class := "peer"
	if strings.HasPrefix(v.Program, Agent) { // which may do several things
		class = "ours"
	}
	text := fmt.Sprintf(`<rect class="%s" x="%d" y="%d" width="%d" height="%d" rx="2"/>`+"\n", class, from, y,
		barLength(v.Median(), scale), barHeight)
	if least, greatest := barLength(v.least(), scale), barLength(v.greatest(), scale); greatest-least > 2 {
		text += fmt.Sprintf(`<line class="spread" x1="%d" y1="%d" x2="%d" y2="%[2]d"/>`+"\n", from+least, y+barHeight/2, from+greatest)
	}
	return text
}

// barLength returns a length in pixels. The shortest can still be seen.
func barLength(v, scale float64) int {
	if scale == 0 {
		return 1
	}
	return max(1, int(v/scale*barsWidth+0.5))
}

func (g BarGroup) greatest() (most float64) {
	for _, v := range g.Line.Of {
		most = max(most, v.greatest())
	}
	return most
}

// Alt returns the chart's alternative text.
func (c BarChart) Alt() string {
	var groups []string
	for _, g := range c.Groups {
		var values []string
		for _, v := range g.Line.Of {
			values = append(values, v.Program+" "+g.Line.Unit.Format(v.Median()))
		}
		groups = append(groups, g.Name+": "+strings.Join(values, ", "))
	}
	return c.Title + ". " + strings.Join(groups, "; ")
}
