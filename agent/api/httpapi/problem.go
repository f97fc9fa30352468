package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// newProblem returns a problem with errors of fields. They may repeat parts of a request, so invalid UTF-8 is replaced.
func newProblem(status int, detail string, errs spec.FieldErrors) *problem.Error {
	valid := func(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }

	p := problem.New(status, detail)
	for _, e := range errs {
		p.Errors = append(p.Errors, spec.FieldError{Pointer: valid(e.Pointer), Detail: valid(e.Detail)})
	}
	return p
}

// Bounds of an error response, which could otherwise be many times the size of its request.
const (
	maxFieldErrors = 100
	maxErrorText   = 2 << 10
)

// invalidFields returns a problem for errors of fields. Its detail joins them.
func invalidFields(status int, errs spec.FieldErrors) *problem.Error {
	var shown spec.FieldErrors
	for _, e := range errs[:min(len(errs), maxFieldErrors)] {
		shown = append(shown, spec.FieldError{Pointer: abbreviate(e.Pointer), Detail: abbreviate(e.Detail)})
	}
	if omitted := len(errs) - len(shown); omitted > 0 {
		shown = append(shown, spec.FieldError{Detail: spec.Count(omitted, "more error") + " omitted"})
	}
	return newProblem(status, shown.Error(), shown)
}

// abbreviate drops the middle of a long text. The end of a message has the remedy.
func abbreviate(text string) string {
	if len(text) <= maxErrorText {
		return text
	}
	return text[:maxErrorText/2] + "…" + text[len(text)-maxErrorText/2:]
}

// replaceHumaErrors replaces huma's errors, such as for a body that is too large. They repeat the value that was sent,
// which may be a secret.
func replaceHumaErrors(_ huma.Context, _ string, v any) (any, error) {
	model, ok := v.(*huma.ErrorModel)
	if !ok {
		return v, nil
	}

	var errs spec.FieldErrors
	for _, d := range model.Errors {
		errs = append(errs, spec.FieldError{Pointer: "", Detail: d.Location + ": " + d.Message})
	}
	if model.Status == http.StatusUnprocessableEntity && errs != nil {
		return invalidFields(model.Status, errs), nil // huma's detail is only "validation failed"
	}
	return newProblem(model.Status, model.Detail, errs), nil
}

// fieldErrors returns the field errors in an error.
func fieldErrors(err error) spec.FieldErrors {
	if errs, ok := errors.AsType[spec.FieldErrors](err); ok {
		return errs
	}
	return spec.FieldErrors{{Detail: err.Error()}}
}

func noSuchObject(kind spec.Kind, key string) *problem.Error {
	return newProblem(http.StatusNotFound, fmt.Sprintf("%s %q does not exist on this director", kind, key), nil)
}
