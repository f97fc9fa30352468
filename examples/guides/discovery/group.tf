resource "lvs_real_server_group" "web" {
  virtual_server = lvs_virtual_server.web.name
  discovery = {
    dns      = { name = "web.service.consul", type = "SRV", resolvers = ["127.0.0.1:8600"] }
    networks = ["192.0.2.0/24"]
  }
}
