output "address" {
  description = "VIP for resolvers to query."
  value       = split("/", var.virtual_address)[0]
}

output "status" {
  description = "State of the VRRP instance, the services and their servers on each director."
  value = {
    vrrp_instance      = lvs_vrrp_instance.this.director_status
    virtual_servers    = { for protocol, service in lvs_virtual_server.this : protocol => service.director_status }
    real_server_groups = { for protocol, group in lvs_real_server_group.this : protocol => group.director_status }
  }
}
