package kubernetes

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const configMaps = "https://" + stacks.VIP + ":6443/api/v1/namespaces/default/configmaps"

// session creates a ConfigMap for each request. Like kubectl, it opens a new connection each time.
type session struct{ site *stacks.Site }

func newSession(s *stacks.Site) stacks.Session { return session{s} }

func (s session) Request(ctx context.Context, id int) (string, error) {
	server, _, err := s.send(ctx, http.MethodPost, fmt.Sprintf(`{"metadata": {"name": "%d"}}`, id))
	return server, err
}

func (session) Close() {}

func (s session) send(ctx context.Context, method, object string) (server string, body []byte, err error) {
	request, err := http.NewRequestWithContext(ctx, method, configMaps, strings.NewReader(object))
	if err != nil {
		return "", nil, err
	}
	request.Header.Set("Authorization", "Bearer "+adminToken)
	request.Header.Set("Content-Type", "application/json")

	transport := &http.Transport{DialContext: s.site.Dial, DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	defer transport.CloseIdleConnections()

	response, err := transport.RoundTrip(request)
	if err != nil {
		return "", nil, err
	}
	defer func() { _ = response.Body.Close() }()

	body, err = io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		return "", nil, fmt.Errorf("%s: %s", response.Status, body)
	}
	return response.TLS.PeerCertificates[0].Subject.CommonName, body, err
}

// stored always reads through the VIP, because all API servers share their data.
func stored(ctx context.Context, s *stacks.Site, _ string) (map[int]bool, error) {
	_, body, err := session{s}.send(ctx, http.MethodGet, "")
	if err != nil {
		return nil, err
	}

	var list struct {
		Items []struct {
			Metadata struct {
				Name int `json:"name,string"`
			} `json:"metadata"`
		} `json:"items"`
	}
	if err := json.Unmarshal(body, &list); err != nil {
		return nil, err
	}

	ids := map[int]bool{}
	for _, item := range list.Items {
		ids[item.Metadata.Name] = true
	}
	return ids, nil
}
