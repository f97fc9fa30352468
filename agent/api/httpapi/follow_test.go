package httpapi

import (
	"net/http"
	"strings"
	"testing"
)

func TestFollowedInstanceMustExistAndCannotBeDeleted(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	follower := strings.Replace(service, "{", `{"follow":"web",`, 1)
	body := f.want(t, http.StatusUnprocessableEntity, "PUT", servicePath, follower)
	if !strings.Contains(body, `"/follow"`) || !strings.Contains(body, `VRRP instance \"web\" does not exist on this director: create it first`) {
		t.Errorf("without the instance it says %s", body)
	}
	f.want(t, http.StatusCreated, "PUT", instancePath, instance)
	f.want(t, http.StatusCreated, "PUT", servicePath, follower)
	body = f.want(t, http.StatusConflict, "DELETE", instancePath, "")
	if !strings.Contains(body, `virtual server web follows VRRP instance \"web\"`) {
		t.Errorf("the delete says %s", body)
	}
	// Terraform has looked at the whole plan, in which the virtual server may follow another instance later.
	f.want(t, http.StatusNoContent, "DELETE", instancePath, "", "Terraform-Owner", "a")
	f.want(t, http.StatusCreated, "PUT", instancePath, instance)
	f.want(t, http.StatusOK, "PUT", servicePath, service)
	f.want(t, http.StatusUnprocessableEntity, "DELETE", instancePath+"?drain=1s", "")
	f.want(t, http.StatusNoContent, "DELETE", instancePath, "")
	f.want(t, http.StatusNoContent, "DELETE", instancePath, "")
}
