package lifecycle

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// rejectUnknownMember fails if a director's object has an attribute from a newer version. A write replaces the whole spec, so
// it would remove that attribute, which no plan of this provider shows.
//
// Only an apply checks this. terraform destroy first plans the updates too, so an error in the plan would prevent a destroy.
func (k Kind[Spec, State]) rejectUnknownMember(ctx context.Context, d *cluster.Director, key string, o client.PutOptions) error {
	// Even a create overwrites an object if it takes that over from another resource.
	key = d.KeyOf(k.id(key))
	if o.CreateOnly && !k.mayExist(ctx, d, key) {
		return nil
	}

	pointer, err := k.collection(d.Client).UnknownMember(ctx, key)
	if pointer == "" {
		return err
	}

	attribute := spec.Printable(strings.ReplaceAll(strings.TrimPrefix(pointer, "/"), "/", "."))
	return &client.Error{Director: d.Name, Op: "check", Problem: spec.Problem{
		Status: http.StatusUnprocessableEntity,
		Detail: fmt.Sprintf("the object has the attribute %s, which this provider does not know and would remove: upgrade the provider "+
			"to the agent's version with terraform init -upgrade. To keep this version, first remove the attribute with the newer one", attribute),
	}}
}
