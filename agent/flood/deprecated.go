// Package flood is the former name of package loglimit.
//
// Deprecated: Use [loglimit].
package flood

import (
	"log/slog"

	"github.com/lvs-director/terraform-provider-lvs/agent/loglimit"
)

// Exempt is the former name of loglimit.Exempt.
//
// Deprecated: Use [loglimit.Exempt].
const Exempt = loglimit.Exempt

// Handler is the former name of loglimit.Handler.
//
// Deprecated: Use [loglimit.Handler].
type Handler = loglimit.Handler

// NewHandler is the former name of loglimit.NewHandler.
//
// Deprecated: Use [loglimit.NewHandler].
func NewHandler(next slog.Handler) *Handler { return loglimit.NewHandler(next) }
