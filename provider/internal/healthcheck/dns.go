package healthcheck

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

const dnsDescription = "DNS check. Passes if the response to a query has the expected response code and any expected " +
	"records."

var dnsCheck = attribute.NewObject(spec.DefaultDNSCheck, func(v *spec.DNSCheck) attribute.Fields {
	return attribute.Fields{
		"address":        addressField(&v.Address),
		"port":           portField(&v.Port),
		"protocol":       attribute.StringField(&v.Protocol, "Transport protocol of the query: `udp` or `tcp`."),
		"name":           attribute.RequiredStringField(&v.Name, "Domain name to query, such as `www.example.com`. No search list is applied."),
		"type":           attribute.StringField(&v.Type, "Record type to query: "+attribute.CodeList(spec.DNSTypes())+"."),
		"expected_rcode": attribute.StringField(&v.ExpectedRcode, "Expected response code: "+attribute.CodeList(spec.DNSRcodes())+"."),
		"expected_answers": attribute.StringListField(&v.ExpectedAnswers, "Up to 32 records that the answer section must include, "+
			"in zone file notation, such as `192.0.2.1` or `10 mail.example.com`. Other records are allowed. If unset, only the "+
			"response code is checked, and an empty answer passes."),
	}
})
