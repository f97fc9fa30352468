# The agent as a package of Debian, Fedora and the like: `make packages`, which makes what is in bin/.
name: lvs-agent
version: ${VERSION}
arch: ${ARCH}
platform: linux
vendor: lvs-director
maintainer: lvs-director <lvs-director@users.noreply.github.com>
homepage: https://github.com/lvs-director/terraform-provider-lvs
license: MPL-2.0
section: net
description: |-
  Linux Virtual Server director, for Terraform
  The agent keeps the virtual addresses and the IPVS table of a load balancer as Terraform asks for, checks the real
  servers, and shares the addresses with other directors by VRRP.

recommends: [kmod]
suggests: [ipvsadm]
overrides:
  deb:
    depends: [systemd | systemd-standalone-sysusers] # for its users: a container needs no systemd
  rpm:
    depends: [systemd]

scripts:
  preinstall: bin/package-files/preinstall.sh
  postinstall: agent/packaging/scripts/postinstall.sh
  preremove: agent/packaging/scripts/preremove.sh
  postremove: agent/packaging/scripts/postremove.sh

contents:
  - src: bin/package-files/lvs-agent
    dst: /usr/bin/lvs-agent
  - src: agent/packaging/lvs-agent.service
    dst: /usr/lib/systemd/system/lvs-agent.service
  - src: agent/packaging/lvs-agent-hide-keys.path
    dst: /usr/lib/systemd/system/lvs-agent-hide-keys.path
  - src: agent/packaging/lvs-agent-hide-keys.service
    dst: /usr/lib/systemd/system/lvs-agent-hide-keys.service
  - src: agent/packaging/lvs-agent.sysusers
    dst: /usr/lib/sysusers.d/lvs-agent.conf
  - src: agent/packaging/lvs-agent.modules-load
    dst: /usr/lib/modules-load.d/lvs-agent.conf
  - src: agent/packaging/lvs-agent.needrestart
    dst: /etc/needrestart/conf.d/lvs-agent.conf
    type: config
    packager: deb
  - src: agent/packaging/agent.hcl
    dst: /usr/share/doc/lvs-agent/examples/agent.hcl
  - src: agent/packaging/copyright
    dst: /usr/share/doc/lvs-agent/copyright
  - src: bin/package-files/changelog.gz
    dst: /usr/share/doc/lvs-agent/changelog.gz
  - src: bin/package-files/man/*.gz
    dst: /usr/share/man/man8/
  - src: bin/package-files/completions/lvs-agent.bash
    dst: /usr/share/bash-completion/completions/lvs-agent
  - src: bin/package-files/completions/lvs-agent.fish
    dst: /usr/share/fish/vendor_completions.d/lvs-agent.fish
  - src: bin/package-files/completions/lvs-agent.zsh
    dst: /usr/share/zsh/vendor-completions/_lvs-agent
    packager: deb
  - src: bin/package-files/completions/lvs-agent.zsh
    dst: /usr/share/zsh/site-functions/_lvs-agent
    packager: rpm
