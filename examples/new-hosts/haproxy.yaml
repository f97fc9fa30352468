#cloud-config
packages: [haproxy, curl]

write_files:
  - path: /etc/haproxy/haproxy.cfg
    defer: true # until the package is installed
    append: true
    content: |
      frontend web
        bind :::80 v4v6
        monitor-uri /healthz
        http-request return content-type text/plain lf-string %H

  # At shutdown, the agent hands the VIP over before HAProxy stops.
  - path: /etc/systemd/system/lvs-agent.service.d/haproxy.conf
    content: |
      [Unit]
      After=haproxy.service

runcmd:
  - systemctl enable haproxy
  - systemctl restart haproxy
