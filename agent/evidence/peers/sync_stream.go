package peers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

// The errors of OpenSync for a partner that responds without a stream.
var (
	ErrNoSync  = errors.New("it derives no connection sync")
	ErrRefused = errors.New("it does not serve the stream")
)

// OpenSync opens a partner's stream of derived connection sync. The stream has its own connection, so that a flood of records
// delays no other request. The error is a reason for an operator.
func (p *Directory) OpenSync(ctx context.Context, name string) (io.ReadCloser, error) {
	access, err := ReadAccess(p.config(), name, p.Known()[name])
	if err != nil {
		return nil, err
	}

	access.Dial = p.dial
	c, err := client.New(access)
	if err != nil {
		return nil, err
	}

	body, err := c.SyncStream(ctx)
	if err != nil {
		c.Close()
		return nil, syncFailure(err)
	}
	return syncStream{body, c}, nil
}

func syncFailure(err error) error {
	switch {
	case client.IsStatus(err, http.StatusConflict):
		return ErrNoSync
	case isDenied(err):
		return fmt.Errorf("%w: %s", ErrRefused, reason(err))
	}
	return errors.New(reason(err))
}

// syncStream closes its client with the response.
type syncStream struct {
	io.ReadCloser
	client *client.Client
}

func (s syncStream) Close() error {
	defer s.client.Close()
	return s.ReadCloser.Close()
}
