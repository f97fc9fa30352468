package conflicts

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// This file has the rules for objects that refer to others by name.

// abandonedName reports an object that refers to a name which a planned one loses.
func (v view) abandonedName(id cluster.ObjectID, directors []string) spec.FieldErrors {
	for _, director := range append([]string{""}, directors...) {
		name := v.On(director).PresentName(id)
		former := cluster.ObjectID{Kind: id.Kind, Key: name.Key}
		if from := v.referrers[former]; from != "" && !name.Succeeds && len(v.Having(former)) == 0 {
			return spec.FieldErrors{{Pointer: "/name", Detail: fmt.Sprintf("%s still refers to %q by a literal name: use "+
				"%s there, so that it follows the rename", from, former.Key, referenceTo(former.Kind))}}
		}
	}
	return nil
}

// refersTo records the names that an attribute of an object refers to, and reports those that the plan changes.
func (o Object[Spec]) refersTo(v view, pointer string, kind spec.Kind, names ...string) (errs spec.FieldErrors) {
	for _, name := range names {
		to := cluster.ObjectID{Kind: kind, Key: name}
		if name == "" {
			continue
		}

		v.referrers[to] = cmp.Or(v.referrers[to], o.TypeName+" "+o.ID.Key)
		if renamed := v.RenamedTo(to); renamed != "" && len(v.Having(to)) == 0 {
			errs = append(errs, spec.FieldError{Pointer: pointer, Detail: fmt.Sprintf("this plan renames %s %q to %q: use %s here, so "+
				"that it follows the rename", kind, name, renamed, referenceTo(kind))})
		}
	}
	return errs
}

func referenceTo(kind spec.Kind) string { return "lvs_" + string(kind) + ".….name" }

func instanceID(name string) cluster.ObjectID {
	return cluster.ObjectID{Kind: spec.KindVRRPInstance, Key: name}
}

// checkFollow reports that a planned virtual server does not find the instance that it follows.
func checkFollow(ctx context.Context, p *Plan, o Object[spec.VirtualServer]) spec.FieldErrors {
	instance := o.Spec("").Follow
	var having, deleted []string
	p.with(func(v view) {
		having = v.Having(instanceID(instance))
		deleted = slices.DeleteFunc(slices.Clone(o.Directors), func(d string) bool { return !v.On(d).Removed[instanceID(instance)] })
	})

	switch absent := sets.Difference(o.Directors, having); {
	case len(having) > 0 && len(absent) > 0:
		return spec.FieldErrors{{Pointer: "/directors", Detail: fmt.Sprintf(
			"VRRP instance %q, which the virtual server follows, is not on %s: set directors = "+
				"lvs_vrrp_instance.….directors, using the name of that resource", instance, diagnostic.JoinNames(absent))}}
	case len(having) == 0 && !p.staysElsewhere(ctx, instance, deleted):
		return spec.FieldErrors{{Pointer: "/follow", Detail: followsDeleted(instance)}}
	}
	return nil
}

func followsDeleted(instance string) string {
	return fmt.Sprintf("this plan deletes VRRP instance %q, so no director would serve the virtual server: follow "+
		"another instance by reference (lvs_vrrp_instance.….name), or remove follow. If the instance only passes to a "+
		"resource that Terraform plans later, refer to that one", instance)
}

// removeInstance reports virtual servers that still follow an instance which the plan deletes.
func removeInstance(ctx context.Context, p *Plan, name string, directors []string) spec.FieldErrors {
	var followers []string
	p.with(func(v view) {
		for _, director := range directors {
			v.On(director).Removed[instanceID(name)] = true
			for service, planned := range v.On(director).After.VirtualServers {
				if planned.Follow == name {
					followers = append(followers, service)
				}
			}
		}
	})

	slices.Sort(followers)
	if len(followers) == 0 || p.staysElsewhere(ctx, name, directors) {
		return nil
	}

	return spec.FieldErrors{{Pointer: "/name",
		Detail: fmt.Sprintf("virtual server %s: %s", diagnostic.JoinNames(slices.Compact(followers)), followsDeleted(name))}}
}

// staysElsewhere reports whether the instance passes to another resource of the same plan, and so is not deleted.
func (p *Plan) staysElsewhere(ctx context.Context, instance string, directors []string) bool {
	for _, director := range directors {
		if !p.transfers.AwaitTransfer(ctx, director, instanceID(instance)) {
			return false
		}
	}
	return true
}
