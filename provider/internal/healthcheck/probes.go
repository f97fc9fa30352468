package healthcheck

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// probeFields lists the kinds of probe, which health checks and check scripts share.
func probeFields(v *spec.Probes) attribute.Fields {
	return attribute.Fields{
		"tcp":        tcpCheck.Field(&v.TCP, tcpDescription).IfUnknown(func() { v.TCP.Port = new(unknownPort) }),
		"http":       httpCheck.Field(&v.HTTP, httpDescription).IfUnknown(func() { v.HTTP.Port = new(unknownPort) }),
		"dns":        dnsCheck.Field(&v.DNS, dnsDescription).IfUnknown(func() { v.DNS.Port = new(unknownPort) }),
		"grpc":       grpcCheck.Field(&v.GRPC, grpcDescription).IfUnknown(func() { v.GRPC.Port = new(unknownPort) }),
		"smtp":       smtpCheck.Field(&v.SMTP, smtpDescription).IfUnknown(func() { v.SMTP.Port = new(unknownPort) }),
		"udp":        udpCheck.Field(&v.UDP, udpDescription).IfUnknown(func() { v.UDP.Port = new(unknownPort) }),
		"ping":       pingCheck.Field(&v.Ping, pingDescription),
		"postgresql": postgreSQLField(&v.PostgreSQL),
		"mysql":      mySQLField(&v.MySQL),
		"redis":      redisField(&v.Redis),
	}
}

// addressField is the destination of a probe, if it is not the server's own address.
func addressField(p *netip.Addr) attribute.Field {
	return attribute.AddressField(p, "Destination IP address. Defaults to the real server's address.")
}

// portField is the destination port of a probe, if it is not the server's own.
func portField(p **int) attribute.Field {
	return attribute.IntPointerField(p, "Destination port, 1 to 65535. Defaults to the real server's port.")
}

// unknownPort is the port of a probe that is not known yet. Without one, the probe would have to suit the port of its service.
const unknownPort = 1
