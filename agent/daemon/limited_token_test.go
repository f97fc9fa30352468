package daemon

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/tokenfile"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
)

func TestLimitedTokenChangesOnlyItsRealServers(t *testing.T) {
	t.Parallel()
	c := memoryConfig(t)
	c.Auth = &config.Auth{TokenFile: filepath.Join(t.TempDir(), "tokens")}
	tokens := "admin write " + tokenfile.Hash("admin") + "\nteam servers:web,pool,found@10.1.0.0/16 " + tokenfile.Hash("team") + "\n"
	if err := os.WriteFile(c.Auth.TokenFile, []byte(tokens), 0o600); err != nil {
		t.Fatal(err)
	}
	listing := filepath.Join(t.TempDir(), "servers.json")
	if err := os.WriteFile(listing, []byte(`[{"targets":["10.1.0.5:80","10.2.0.5:80"]}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	c.TrackedFiles = []string{listing}
	a := assembled(t, c, store.InMemory(), func(*host.Host) {})
	begin(t, a)
	const web, servers = "/v1/virtual-servers/web", "/v1/virtual-servers/web/real-servers/"
	const found = "/v1/virtual-servers/found/real-servers"
	service := func(port string) string {
		return `{"address":"192.0.2.100","forwarding_method":"nat","port":` + port + `}`
	}
	missed := func(kind, key string) string {
		return `{"remember":[{"director":"d2","deleted":true,"kind":"` + kind + `","key":"` + key + `"}]}`
	}
	for _, step := range []struct {
		request string
		want    int
	}{
		{"admin PUT " + web + " " + service("80"), 201},
		{"admin PUT /v1/virtual-servers/pool " + service("81"), 201},
		{"admin PUT /v1/virtual-servers/mail " + service("25"), 201},
		{"admin PUT " + servers + "10.2.0.1:80 {}", 201},
		{"admin PUT " + servers + `10.1.0.9:80 {"health_check":{"tcp":{}}}`, 201},

		{"team PUT " + servers + `10.1.0.1:80 {"weight":3}`, 201},
		{"team POST " + servers + "10.1.0.1:80/drain ", 200},
		{"team DELETE " + servers + "10.1.0.1:80/drain ", 204},
		{`team PUT /v1/virtual-servers/pool/real-servers {"servers":{"10.1.0.2:80":{}}}`, 201},
		{"team POST /v1/missed-changes " + missed("real_server", "web/10.1.0.1:80"), 204},
		{"team GET /v1/snapshot ", 200},
		{"- GET /servedz?virtual_server=web ", 200},
		{"- GET /servedz ", 503},
		{"- GET /v1/serving ", 401},

		{"team PUT " + servers + "10.2.0.2:80 {}", 403},
		{"team PUT " + servers + "10.2.0.2:80?dry_run=true {}", 403},
		{"team PUT " + servers + "10.2.0.1:80 {}", 403},
		{"team DELETE " + servers + "10.2.0.1:80 ", 403},
		{"team POST " + servers + "10.2.0.1:80/drain ", 403},
		{"team DELETE " + servers + "10.1.0.1:80?drain=24h ", 403},
		{"team PUT " + servers + `10.1.0.1:80 {"health_check":{"tcp":{}}}`, 403},
		{"team PUT " + servers + `10.1.0.1:80 {"initial_state":"up"}`, 403},
		{"team PUT " + servers + "10.1.0.9:80 {}", 403},
		{"team PUT " + web + `/real-servers {"servers":{"10.1.0.1:80":{}}}`, 403},
		{"team DELETE " + web + "/real-servers ", 403},
		{`team PUT /v1/virtual-servers/pool/real-servers {"servers":{"10.2.0.2:80":{}}}`, 403},
		{"team PUT /v1/virtual-servers/mail/real-servers/10.1.0.1:25 {}", 403},
		{"team PUT " + web + " " + service("80"), 403},
		{"team DELETE " + web + "?cascade=true ", 403},
		{"team POST " + web + "/rename?to=mine ", 403},
		{`team PUT /v1/check-scripts/x {"command":["/bin/true"]}`, 403},
		{"team POST /v1/missed-changes " + missed("virtual_server", "web"), 403},
		{"team GET /v1/backup ", 403},

		{"admin PUT /v1/virtual-servers/found " + service("82"), 201},
		{"admin PUT " + found + ` {"discovery":{"file":"` + listing + `","networks":["10.0.0.0/8"]}}`, 201},
		{"team POST " + found + "/10.1.0.5:80/drain ", 200},
		{"team DELETE " + found + "/10.1.0.5:80/drain ", 204},
		{"team POST " + found + "/10.2.0.5:80/drain ", 403},
		{"team PUT " + found + "/10.1.0.5:80 {}", 403},
		{"team DELETE " + found + "/10.1.0.5:80 ", 403},
	} {
		words := strings.SplitN(step.request, " ", 4)
		request, err := http.NewRequestWithContext(t.Context(), words[1], "http://"+a.Address().String()+words[2], strings.NewReader(words[3]))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+words[0])
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		if _ = response.Body.Close(); response.StatusCode != step.want {
			t.Errorf("%s: status %d, want %d", step.request, response.StatusCode, step.want)
		}
	}
}
