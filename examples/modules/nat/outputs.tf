output "service" {
  description = "Address and port of the service."
  value       = "${lvs_virtual_server.this.address}:${lvs_virtual_server.this.port}"
}

output "gateway" {
  description = "Default gateway of the real servers."
  value       = split("/", var.inside.virtual_address)[0]
}

output "status" {
  description = "State of the VRRP instances, the service and its servers on each director."
  value = {
    vrrp_instances    = { for side, instance in lvs_vrrp_instance.this : side => instance.director_status }
    virtual_server    = lvs_virtual_server.this.director_status
    real_server_group = lvs_real_server_group.this.director_status
  }
}
