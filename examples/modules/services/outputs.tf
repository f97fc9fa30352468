output "services" {
  description = "Address and port of each service, by name."
  value = {
    for name, service in lvs_virtual_server.this : name => format(strcontains(service.address, ":") ? "[%s]:%d" : "%s:%d", service.address, service.port)
    if local.services[name].firewall_mark == null
  }
}

output "status" {
  description = "State of the VRRP instance, the services and their servers on each director."
  value = {
    vrrp_instance      = lvs_vrrp_instance.this.director_status
    virtual_servers    = { for name, service in lvs_virtual_server.this : name => service.director_status }
    real_server_groups = { for name, group in lvs_real_server_group.this : name => group.director_status }
  }
}
