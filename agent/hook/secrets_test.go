package hook

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestPartOfASecretInAProgramsOutputIsHidden(t *testing.T) {
	t.Parallel()
	w, path, _ := scripts(t, `echo "rejected: ${LVS_SECRET#*:}" >&2; exit 1`)
	for _, secret := range []spec.Secret{"deployment:Xk29fjq8Lm", "deployment:p4ss"} {
		v := script(func(v *spec.Hook) { v.Command, v.Secret = []string{path}, &spec.ProgramSecret{Value: secret} })

		if _, err := w.Notify(t.Context(), move, v, notification); !strings.HasSuffix(fmt.Sprint(err), "rejected: (secret)") {
			t.Errorf("%s: %v", string(secret), err)
		}
	}
}

func TestKeyInAWebhookResponseIsHidden(t *testing.T) {
	t.Parallel()
	const key = "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "not signed with "+key, http.StatusUnauthorized)
	}))
	defer server.Close()
	v := webhook(server.URL)
	v.Webhook.Secret = "whsec_" + key

	if _, err := webhookNetwork().Notify(t.Context(), move, v, notification); fmt.Sprint(err) != "401 Unauthorized: not signed with (secret)" {
		t.Errorf("error: %v", err)
	}
}
