package probe

import (
	"crypto/tls"
	"errors"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyFailuresThatAWrongCheckExplainsMayMislead(t *testing.T) {
	t.Parallel()
	status := func(code int) error {
		request := spec.HTTPRequest{ExpectedStatus: spec.DefaultHTTPCheck().ExpectedStatus}
		return httpProbe{}.checkResponse(t.Context(), request, &http.Response{StatusCode: code, Body: http.NoBody})
	}

	body := func(of spec.HTTPRequest) error { return checkBody(t.Context(), of, strings.NewReader("down")) }

	for name, tt := range map[string]struct {
		err  error
		want bool
	}{
		"moved":                  {status(http.StatusFound), true},
		"not found":              {status(http.StatusNotFound), true},
		"unavailable":            {status(http.StatusServiceUnavailable), false},
		"certificate":            {tlsReason(&tls.CertificateVerificationError{Err: errors.New("unknown authority")}), true},
		"another digest":         {body(spec.HTTPRequest{ExpectedDigest: "444bcb3a3fcf8389296c49467f27e1d6"}), true},
		"another text":           {body(spec.HTTPRequest{ExpectedBody: "up"}), false},
		"refused":                {syscall.ECONNREFUSED, false},
		"not found, and slow":    {joinErrors([]error{status(http.StatusNotFound), TimeoutError{}}), true},
		"not found, and refused": {joinErrors([]error{status(http.StatusNotFound), syscall.ECONNREFUSED}), false},
	} {
		if tt.err == nil || mayMislead(tt.err) != tt.want {
			t.Errorf("%s: %v, want mayMislead = %t", name, tt.err, tt.want)
		}
	}
}
