package site

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
)

// The objects of a site.
const (
	serviceName  = "web"
	servicePath  = "/v1/virtual-servers/" + serviceName
	otherPath    = "/v1/virtual-servers/other"
	instancePath = "/v1/vrrp-instances/site"
)

// object is a JSON object as a list of members. A configuration is written as text, so that it omits exactly what an operator would.
type object []string

func (o object) String() string { return "{" + strings.Join(o, ",") + "}" }

// configure writes what the provider would, to the preferred director first.
func (s *site) configure(ctx context.Context) error {
	for i, d := range s.Directors {
		partner := s.Directors[1-i]
		writes := [][2]string{{"/v1/partners", fmt.Sprintf(`{%q:%q}`, partner.Host.Name(), partner.Endpoint)}}
		add := func(path string, o object) { writes = append(writes, [2]string{path, o.String()}) }

		if sysctls := s.sysctls(); len(sysctls) > 0 {
			add("/v1/ipvs-settings", object{`"sysctls":` + sysctls.String()})
		}
		add(instancePath, s.instance(150-50*i))
		add(servicePath, s.virtualServer(s.side))
		add(servicePath+"/real-servers", s.realServers(servicePort))
		if s.row.Has(matrix.OtherService) {
			add(otherPath, s.otherVirtualServer())
			add(otherPath+"/real-servers", s.realServers(otherPort))
		}

		for _, write := range writes {
			if err := s.put(ctx, d, write[0], write[1]); err != nil {
				return err
			}
		}
	}
	return nil
}

// put follows the advice of a director that rejects the servers for lack of ipv6_forward.
func (s *site) put(ctx context.Context, d *director.Director, path, body string) error {
	mayBeRejected := s.row.Has(matrix.NoIPv6Forward) && strings.HasSuffix(path, "/real-servers")
	write := request{method: http.MethodPut, path: path, body: body, isVerified: mayBeRejected}

	_, err := s.call(ctx, d, write)
	if why, is := errors.AsType[rejection](err); !is || !mayBeRejected || !strings.Contains(string(why), "ipv6_forward = true") {
		return err
	}

	if _, err := s.call(ctx, d, request{method: http.MethodPut, path: "/v1/ipvs-settings", body: `{"sysctls":{"ipv6_forward":true}}`}); err != nil {
		return err
	}
	_, err = s.call(ctx, d, write)
	return err
}

// sysctls gives the plain side what the guides ask for, because a site that serves nobody is easy to beat.
func (s *site) sysctls() (o object) {
	r, isPlain := s.row, s.side == matrix.Plain
	needsForwarding := r.Has(matrix.NAT, matrix.SourceNAT) && !r.Has(matrix.RoutedServers)
	setsIPv6Forward := isPlain || !r.Has(matrix.NoIPv6Forward)
	needsConntrack := r.Has(matrix.NAT) && r.Has(matrix.Firewall)

	if needsForwarding && r.Has(matrix.IPv4) && isPlain {
		o = append(o, `"ip_forward":true`)
	}
	if needsForwarding && r.Has(matrix.IPv6) && setsIPv6Forward {
		o = append(o, `"ipv6_forward":true`)
	}
	if (needsConntrack && isPlain) || r.Has(matrix.Conntrack) {
		o = append(o, `"conntrack":true`)
	}
	if r.Has(matrix.ExpiresConnections) {
		o = append(o, `"expire_nodest_conn":true`)
	}
	return o
}

func (s *site) instance(priority int) object {
	vips := fmt.Sprintf("%q", s.front.prefix(vipNumber))
	if s.row.Has(matrix.IPv6) {
		vips = `"fe80::51/64",` + vips
	}
	o := object{fmt.Sprintf(`"virtual_router_id":51,"interface":"eth0","priority":%d,"virtual_addresses":[%s]`, priority, vips)}

	if s.side == matrix.Defaults {
		o = append(o, `"recommended":true`)
	}
	if s.row.Has(matrix.NAT) && !s.row.Has(matrix.DefaultRouteNoGateway) {
		o = append(o, fmt.Sprintf(`"excluded_addresses":[{"address":%q,"interface":"eth1"}]`, s.back.prefix(vipNumber)))
	}
	if s.row.Has(matrix.DefaultRoute, matrix.DefaultRouteNoGateway) {
		everywhere := netip.PrefixFrom(s.vip(), 0).Masked()
		o = append(o, fmt.Sprintf(`"virtual_routes":[{"destination":%q,"via":%q,"interface":"eth0"}]`, everywhere, s.front.address(1)))
	}
	return o
}

const persistence = `"persistence":{"timeout":"10m"}`

func (s *site) virtualServer(side matrix.Side) object {
	r, o := s.row, s.listener(side, servicePort)

	for _, scheduler := range []matrix.Value{matrix.WLC, matrix.SH, matrix.MH} {
		if r.Has(scheduler) {
			o = append(o, fmt.Sprintf(`"scheduler":%q`, scheduler))
		}
	}
	if r.Has(matrix.DefaultScheduler) && side == matrix.Defaults {
		o = append(o, fmt.Sprintf(`"scheduler":%q`, recommended.Scheduler))
	}

	if r.Has(matrix.UDP) {
		o = append(o, `"protocol":"udp"`)
	}
	if r.Has(matrix.Persistent) {
		o = append(o, persistence)
	}
	if r.Has(matrix.TCPCheck) {
		o = append(o, fmt.Sprintf(`"health_check":{"tcp":{"port":%d}}`, servicePort))
	}
	if r.Has(matrix.HTTPCheck) {
		o = append(o, fmt.Sprintf(`"health_check":{"http":{"port":%d,"path":%q}}`, servicePort, healthPath))
	}
	if r.Has(matrix.AlsoServers) && side == matrix.Plain {
		o = append(o, `"follow":"site"`)
	}
	if r.Has(matrix.Webhook) {
		o = append(o, fmt.Sprintf(`"notify":{"chat":{"webhook":{"url":"http://%s/"}}}`, webhookEndpoint))
	}
	return o
}

func (s *site) otherVirtualServer() object {
	scheduler := matrix.MH
	if s.row.Has(matrix.MH) {
		scheduler = matrix.SH
	}

	o := append(s.listener(s.side, otherPort), fmt.Sprintf(`"scheduler":%q,"health_check":{"tcp":{}}`, scheduler))
	if !s.row.Has(matrix.Persistent) {
		o = append(o, persistence)
	}
	return o
}

// listener has the members that both virtual servers share.
func (s *site) listener(side matrix.Side, port int) object {
	o := object{fmt.Sprintf(`"address":%q,"port":%d`, s.vip(), port)}
	if side == matrix.Defaults {
		o = append(o, `"recommended":true`)
	}

	switch {
	case s.row.Has(matrix.DR):
		return append(o, `"forwarding_method":"dr"`)
	case s.row.Has(matrix.NAT):
		return append(o, `"forwarding_method":"nat"`)
	}
	return append(o, `"forwarding_method":"nat","source_nat":{}`)
}

func (s *site) realServers(port uint16) object {
	var servers object
	for _, server := range s.servers {
		servers = append(servers, fmt.Sprintf(`%q:{}`, server.endpoint(port)))
	}
	return object{`"servers":` + servers.String()}
}
