package report

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestWebhooksThatShareAnExpiringCAGetOneWarning(t *testing.T) {
	t.Parallel()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	ca := &x509.Certificate{NotBefore: time.Now(), NotAfter: time.Now().AddDate(1, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}

	hook := spec.Hook{Webhook: &spec.Webhook{CACertPEM: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))}}
	hooks := map[string]spec.Hook{"a": hook, "b": hook, "program": {}, "public": {Webhook: &spec.Webhook{}}}
	d := spec.Desired{VRRPInstances: map[string]spec.VRRPInstance{"web": {Notify: hooks}}}
	for daysLeft, want := range map[int]int{40: 0, 20: 1, -1: 1} {
		if got := expiringWebhookCAs(d, ca.NotAfter.AddDate(0, 0, -daysLeft)); len(got) != want {
			t.Errorf("with %d days left: %v", daysLeft, got)
		}
	}
}
