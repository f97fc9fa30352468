package staging

import (
	"fmt"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestAStageFollowsTheAllowedClients(t *testing.T) {
	d, now := st.State(), time.Now()
	for _, step := range []struct {
		write spec.Change
		want  string
	}{
		{st.Web(`"port":81`, `"clients":{"allow":["10.0.0.0/8"]}`), "[10.0.0.0/8]"},
		{st.Web(`"port":81`, `"clients":{"allow":["10.0.0.0/24"]}`), "[10.0.0.0/24]"},
		{st.Web(`"address":"2001:db8::100"`, `"clients":{"allow":["::/0"]}`), "[10.0.0.0/24]"},
		{st.Web(`"port":81`), "[10.0.0.0/24]"},
	} {
		after := st.With(d, step.write)
		d = st.With(after, Begin(d, after, "web", "", now)...)
		for _, state := range []spec.Desired{Effective(d), st.With(d, Expire(d, "web", now)...)} {
			if v := state.VirtualServers["web"]; v.Port != 80 || fmt.Sprint(v.Clients.Networks()) != step.want {
				t.Errorf("port %d allows %v, want 80 and %s", v.Port, v.Clients, step.want)
			}
		}
	}
}
