package main

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/gateway"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/kubernetes"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/mariadb"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/patroni"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/pgbouncer"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/postgres"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/proxy"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/redis"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/resolver"
)

var all = []stacks.Stack{
	patroni.Stack(),
	patroni.WithOutsider(),
	postgres.Pair(),
	redis.Sentinel(),
	redis.Pair(),
	pgbouncer.Pair(),
	proxy.HAProxy(),
	proxy.Nginx(),
	mariadb.MasterMaster(),
	mariadb.Galera(),
	mariadb.MySQL(),
	mariadb.MySQLMasterMaster(),
	proxy.InLXC(proxy.HAProxy()),
	proxy.InLXC(proxy.Nginx()),
	kubernetes.WithCertificate(),
	kubernetes.WithoutCertificate(),
	resolver.Unbound(),
	resolver.Dnsmasq(),
	gateway.NAT(),
	gateway.WithoutConntrackd(),
}
