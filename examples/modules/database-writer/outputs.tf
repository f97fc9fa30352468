output "service" {
  description = "Address and port for connections to the writer."
  value       = "${lvs_virtual_server.this.address}:${lvs_virtual_server.this.port}"
}

output "status" {
  description = "State of the VRRP instance, the service and its servers on each director."
  value = {
    vrrp_instance     = lvs_vrrp_instance.this.director_status
    virtual_server    = lvs_virtual_server.this.director_status
    real_server_group = lvs_real_server_group.this.director_status
  }
}
