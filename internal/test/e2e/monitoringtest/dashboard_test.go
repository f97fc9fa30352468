package monitoringtest

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"golang.org/x/net/ipv4"
)

// grafana is what the test reads of a dashboard.
type grafana struct {
	Panels     []panel `json:"panels"`
	Templating struct {
		List []struct {
			Name  string `json:"name"`
			Type  string `json:"type"`
			Query any    `json:"query"`
		} `json:"list"`
	} `json:"templating"`
}

type panel struct {
	ID          int     `json:"id"`
	Title       string  `json:"title"`
	Description string  `json:"description"`
	Type        string  `json:"type"`
	Panels      []panel `json:"panels"`
	GridPos     struct {
		X, Y, W, H int
	} `json:"gridPos"`
	Targets []struct {
		Expr string `json:"expr"`
	} `json:"targets"`
}

// dashboardHasData runs every dashboard query against Prometheus.
func dashboardHasData(t *testing.T, p *pair) {
	var board grafana
	if err := json.Unmarshal([]byte(read(t, dashboard)), &board); err != nil {
		t.Fatal(err)
	}
	sendBrokenAdvert(t, p)
	variables := strings.NewReplacer("$__rate_interval", "16s", "$__range", "1m", "$job", "lvs", "$director", ".*", "$service", ".*")
	var queries []string
	for _, v := range board.Templating.List {
		if v.Type == "query" {
			match := labelValues.FindStringSubmatch(fmt.Sprint(v.Query.(map[string]any)["query"]))
			queries = append(queries, fmt.Sprintf(`count by (%s) (%s)`, match[2], match[1]))
		}
	}
	for _, one := range board.Panels {
		for _, target := range one.Targets {
			queries = append(queries, target.Expr)
		}
	}
	if len(queries) < 30 {
		t.Fatalf("the dashboard has only the queries %q", queries)
	}
	lab.Eventually(t, board.Panels[1].Title+" says yes", func() bool {
		well := p.query(t, variables.Replace(board.Panels[1].Targets[0].Expr))
		return len(well) == 1 && well[0].Value[1] == "0"
	})
	for _, query := range queries {
		lab.Eventually(t, query+" has data", func() bool {
			samples := p.query(t, variables.Replace(query))
			return slices.ContainsFunc(samples, func(s sample) bool {
				value, err := strconv.ParseFloat(s.Value[1].(string), 64)
				return err == nil && !math.IsNaN(value)
			})
		})
	}
}

var labelValues = regexp.MustCompile(`^label_values\((.*), (\w+)\)$`)

// sendBrokenAdvert sends an advert that is truncated before its address. The directors drop it.
func sendBrokenAdvert(t *testing.T, p *pair) {
	t.Helper()
	err := p.RS1.Host.Do(func() error {
		conn, err := (&net.ListenConfig{}).ListenPacket(context.Background(), "ip4:112", "192.0.2.21")
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()
		if err := ipv4.NewPacketConn(conn).SetMulticastTTL(255); err != nil {
			return err
		}
		_, err = conn.WriteTo([]byte{0x31, 51, 100, 1, 0, 100, 0x6a, 0x67}, &net.IPAddr{IP: netip.MustParseAddr("224.0.0.18").AsSlice()})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Grafana positions panels exactly as the file specifies. Each needs a title and a description.
func TestPanelsAreReadable(t *testing.T) {
	var board grafana
	if err := json.Unmarshal([]byte(read(t, dashboard)), &board); err != nil {
		t.Fatal(err)
	}
	ids, cells := map[int]bool{}, map[[2]int]string{}
	for _, one := range board.Panels {
		if ids[one.ID] {
			t.Errorf("%s has the id of another panel", one.Title)
		}
		ids[one.ID] = true
		if one.Title == "" || one.Type != "row" && one.Description == "" {
			t.Errorf("panel %d, %q, is not explained", one.ID, one.Title)
		}
		for x := one.GridPos.X; x < one.GridPos.X+one.GridPos.W; x++ {
			for y := one.GridPos.Y; y < one.GridPos.Y+one.GridPos.H; y++ {
				if other := cells[[2]int{x, y}]; other != "" || x >= 24 {
					t.Fatalf("%s covers %s", one.Title, other)
				}
				cells[[2]int{x, y}] = one.Title
			}
		}
	}
}
