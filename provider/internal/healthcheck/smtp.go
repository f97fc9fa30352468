package healthcheck

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

const smtpDescription = "SMTP check. Passes if the server greets with 220 and accepts `EHLO`, and `STARTTLS` if configured. " +
	"No mail is sent."

var smtpCheck = attribute.NewObject(spec.DefaultSMTPCheck, func(v *spec.SMTPCheck) attribute.Fields {
	return attribute.Fields{
		"address": addressField(&v.Address),
		"port":    portField(&v.Port),
		"hello":   attribute.StringField(&v.Hello, "Host name to send in `EHLO`."),
		"starttls": tlsCheck.Field(&v.STARTTLS, "Enables STARTTLS after `EHLO`, as on ports 25 and 587. `starttls = {}` verifies "+
			"the server's certificate. Disabled by default."),
		"tls": tlsCheck.Field(&v.TLS, "Enables implicit TLS, as on port 465. Disabled by default."),
	}
})
