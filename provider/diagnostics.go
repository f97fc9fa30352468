package provider

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// addErrors reports failures of directors, at the attribute whose field a director named.
func (r *clusterResource[Spec, State, M]) addErrors(diags *diag.Diagnostics, schemaType attr.Type, m M, verb string,
	failed map[string]error,
) {
	errorDiagnostics(schemaType, m.configPointer, failed).addErrors(diags, r.unableTo(verb))
}

// errorDiagnostics returns the failures of directors. pointer says where a field that a director names is in the
// configuration.
func errorDiagnostics(schemaType attr.Type, pointer func(director, field string) string,
	failed map[string]error,
) directorDiagnostics {
	var c directorDiagnostics
	for _, director := range slices.Sorted(maps.Keys(failed)) {
		err := failed[director]
		answer, ok := errors.AsType[*client.Error](err)
		switch {
		case ok && len(answer.Problem.Errors) > 0:
			for _, e := range answer.Problem.Errors {
				e.Detail += versionHint(answer)
				c.addField(director, schemaType, pointer(director, e.Pointer), e)
			}
		case ok:
			c.add(director, path.Empty(), answer.Reason()+versionHint(answer))
		case client.IsUnreachable(err):
			c.add(director, path.Empty(), unreachableText(err)+onUnreachableHint)
		default:
			c.add("", path.Empty(), err.Error())
		}
	}
	return c
}

const onUnreachableHint = ` To go on without it, set on_unreachable = "warn" in the provider, or LVS_ON_UNREACHABLE=warn.`

func unreachableText(err error) string {
	gone, _ := errors.AsType[*client.UnreachableError](err)
	return gone.Reason()
}

// versionHint explains a request that an agent does not understand. A provider sends only what an agent of its own
// version knows.
func versionHint(answer *client.Error) string {
	p := answer.Problem
	if p.Type == "" || p.Status != http.StatusBadRequest && p.Status != http.StatusNotFound {
		return ""
	}
	return ". Its agent is of another version than this provider: upgrade lvs-agent there"
}

// dryRunWarnings returns the warnings of a dry run, at the attributes that the directors named.
func (r *clusterResource[Spec, State, M]) dryRunWarnings(schemaType attr.Type, m M,
	said map[string]dryRunResult,
) directorDiagnostics {
	var c directorDiagnostics
	for _, director := range slices.Sorted(maps.Keys(said)) {
		for _, e := range said[director].warnings {
			c.addField(director, schemaType, m.configPointer(director, e.Pointer), e)
		}
	}
	return c
}

// missingSecrets returns omitted secrets that one director can keep and another one, which is new to the object, does
// not have.
func (r *clusterResource[Spec, State, M]) missingSecrets(schemaType attr.Type, m M,
	said map[string]dryRunResult,
) directorDiagnostics {
	var c directorDiagnostics
	for _, director := range slices.Sorted(maps.Keys(said)) {
		for _, at := range slices.Sorted(maps.Keys(said[director].secrets)) {
			kept := func(other string) bool { return said[other].secrets[at] == spec.SecretKept }
			others := slices.DeleteFunc(slices.Sorted(maps.Keys(said)), func(other string) bool { return !kept(other) })
			if said[director].secrets[at] == spec.SecretNone && len(others) > 0 {
				c.addField(director, schemaType, m.configPointer(director, at), spec.FieldError{Pointer: at,
					Detail: fmt.Sprintf("this director has no %[1]s that it could keep, and %[2]s has one: give %[1]s",
						at[strings.LastIndex(at, "/")+1:], joinNames(others))})
			}
		}
	}
	return c
}

// splitConflicts separates conflicts with other objects of a director from other failures. During a plan a conflict is
// no error yet, because the other objects may be about to change.
func splitConflicts(failed map[string]error) (conflict, other map[string]error) {
	conflict, other = map[string]error{}, map[string]error{}
	for director, err := range failed {
		if client.IsStatus(err, http.StatusConflict) {
			conflict[director] = err
		} else {
			other[director] = err
		}
	}
	return conflict, other
}

// refusal returns the error of a director that refuses fields.
func refusal(director string, status int, errs spec.FieldErrors) error {
	return &client.Error{Director: director, Op: "check",
		Problem: spec.Problem{Status: status, Detail: errs.Error(), Errors: errs}}
}

// directorDiagnostics collects diagnostics, so that the same one of several directors is reported once.
type directorDiagnostics []directorDiagnostic

type directorDiagnostic struct {
	at        path.Path
	detail    string
	directors []string
}

// add adds a diagnostic of a director; "" if it concerns none in particular.
func (c *directorDiagnostics) add(director string, at path.Path, detail string) {
	for i, known := range *c {
		if known.detail == detail && known.at.Equal(at) {
			if !slices.Contains(known.directors, director) {
				(*c)[i].directors = append(known.directors, director)
			}
			return
		}
	}
	*c = append(*c, directorDiagnostic{at, detail, []string{director}})
}

// addField adds what a director says of a field. at is where that stands in the configuration.
func (c *directorDiagnostics) addField(director string, schemaType attr.Type, at string, e spec.FieldError) {
	c.add(director, attributePath(schemaType, at), byAttributeName(e, at))
}

func (c directorDiagnostics) addErrors(diags *diag.Diagnostics, summary string) {
	for _, one := range c {
		diags.Append(diag.WithPath(one.shownAt(), diag.NewErrorDiagnostic(summary, one.text())))
	}
}

func (c directorDiagnostics) addWarnings(diags *diag.Diagnostics, summary, because string) {
	for _, one := range c {
		diags.Append(diag.WithPath(one.shownAt(), diag.NewWarningDiagnostic(summary, one.text()+because)))
	}
}

// shownAt returns the attribute at the top: Terraform shows its line, and for a nested one that of another attribute of
// the same name.
func (c directorDiagnostic) shownAt() path.Path {
	at := c.at
	for len(at.Steps()) > 1 {
		at = at.ParentPath()
	}
	return at
}

func (c directorDiagnostic) text() string {
	detail := c.detail
	if len(c.at.Steps()) > 1 {
		detail = c.at.String() + ": " + detail
	}
	named := slices.DeleteFunc(slices.Sorted(slices.Values(c.directors)), func(name string) bool { return name == "" })
	if len(named) == 0 {
		return detail
	}
	return fmt.Sprintf("On %s: %s", joinNames(named), detail)
}

// joinNames returns names as a list in a sentence: "d1, d2 and d3".
func joinNames(names []string) string {
	switch n := len(names); n {
	case 0:
		return ""
	case 1:
		return names[0]
	default:
		text := names[0]
		for _, name := range names[1 : n-1] {
			text += ", " + name
		}
		return text + " and " + names[n-1]
	}
}
