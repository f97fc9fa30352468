package healthcheck

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

const scriptDescription = "Script check. Passes if the check script exits with status 0, or its process is running. The " +
	"server's address and port are passed in the environment."

var scriptCheck = attribute.NewObject(nil, func(v *spec.ScriptCheck) attribute.Fields {
	return attribute.Fields{
		"name": attribute.RequiredStringField(&v.Name, "Name of the check script (`lvs_check_script`)."),
		"dynamic_weight": attribute.BoolField(&v.DynamicWeight, "Whether the exit status sets the server's weight, like "+
			"`misc_dynamic` in keepalived. A status of 2 to 255 passes and sets the weight to the status minus 2. Status 0 passes "+
			"with the configured weight, and status 1 fails."),
	}
})
