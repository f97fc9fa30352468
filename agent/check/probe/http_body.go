package probe

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// checkBody reads the complete body of a response and compares it with what the request expects.
//
// A body over maxBody fails, since the unread part might contain an unexpected match. The exception is a body of which
// only the digest is expected: it is hashed as it arrives, so only the timeout limits it.
func checkBody(ctx context.Context, of spec.HTTPRequest, body io.Reader) error {
	digest := of.ExpectedDigest.NewHash()
	limited := digest == nil || of.ExpectsBody()
	if limited {
		body = io.LimitReader(body, maxBody+1)
	}
	if digest != nil {
		body = io.TeeReader(body, digest)
	}

	var kept bytes.Buffer
	to := io.Discard
	if of.ExpectsBody() {
		to = &kept
	}

	n, err := io.Copy(to, body)
	switch {
	case err != nil:
		return httpReason(ctx, err)
	case limited && n > maxBody:
		return fmt.Errorf("the response is longer than %d KiB: check a path with a shorter response", maxBody>>10)
	}

	if digest != nil {
		got := hex.EncodeToString(digest.Sum(nil))
		want := strings.ToLower(string(of.ExpectedDigest))
		if got != want {
			// Any edit of the page changes its digest, whereas a text is expected for what it says.
			return misleadingError{fmt.Errorf("body digest %s, want %s", got, want)}
		}
	}
	return checkText(of, kept.Bytes())
}

// checkText compares the text of a response body with what the request expects.
func checkText(of spec.HTTPRequest, body []byte) error {
	if !bytes.Contains(body, []byte(of.ExpectedBody)) {
		return fmt.Errorf("the response does not contain the expected %q", oneLine(of.ExpectedBody))
	}

	for _, m := range []struct {
		pattern string
		want    bool
		reason  string
	}{
		{of.ExpectedMatch, true, "the response does not match the expected"},
		{of.UnexpectedMatch, false, "the response matches the unexpected"},
	} {
		if m.pattern == "" {
			continue
		}
		switch matched, err := regexp.Match(m.pattern, body); {
		case err != nil:
			return fmt.Errorf("the regular expression %q cannot be used", oneLine(m.pattern))
		case matched != m.want:
			return fmt.Errorf("%s %q", m.reason, oneLine(m.pattern))
		}
	}

	return checkJSON(of.ExpectedJSON, body)
}
