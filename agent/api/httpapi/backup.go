package httpapi

import (
	"bytes"
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
)

// backupPath is a GET that returns secrets, so it requires the write scope.
const backupPath = "/v1/backup"

type backupOutput struct {
	ContentType string `header:"Content-Type"`
	Body        []byte
}

func registerBackup(h huma.API, a *api) {
	huma.Register(h, huma.Operation{
		OperationID: "backup", Method: http.MethodGet, Path: backupPath, Tags: []string{"director"},
		Summary: "Download a backup of the whole state, including secrets, for lvs-agent restore; requires the write scope",
		Responses: map[string]*huma.Response{"200": {
			Description: "the backup file", Content: map[string]*huma.MediaType{"application/octet-stream": {}},
		}},
	}, func(ctx context.Context, _ *struct{}) (*backupOutput, error) {
		var file bytes.Buffer // complete before it is sent: a failure halfway must not look like a backup
		if err := a.store.Backup(&file); err != nil {
			return nil, a.errorBeforeStore(err, "back up the state")
		}
		a.auditSecrets(ctx, "backup")
		return &backupOutput{ContentType: "application/octet-stream", Body: file.Bytes()}, nil
	})
}
