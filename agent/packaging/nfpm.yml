# nFPM configuration for the deb and rpm packages. `make packages` builds their contents in bin/.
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
  The agent applies a load balancer's Terraform configuration: it programs
  IPVS, checks the real servers, and announces the VIPs with VRRP or BGP.

recommends: [kmod]
suggests: [ipvsadm]
overrides:
  deb:
    depends: [systemd | systemd-standalone-sysusers] # creates the users; a container does not need systemd
  rpm:
    depends: [systemd]
rpm:
  group: System Environment/Daemons
  buildhost: lvs-director # defaults to the host's name

scripts:
  preinstall: bin/package-files/preinstall.sh
  postinstall: agent/packaging/scripts/postinstall.sh
  preremove: agent/packaging/scripts/preremove.sh
  postremove: agent/packaging/scripts/postremove.sh

# Every file has a mode, because the default depends on the umask of the clone and the build.
contents:
  - src: bin/package-files/lvs-agent
    dst: /usr/bin/lvs-agent
    file_info: {mode: 0755}
  - src: agent/packaging/lvs-agent.service
    dst: /usr/lib/systemd/system/lvs-agent.service
    file_info: &data {mode: 0644}
  - src: agent/packaging/lvs-agent-hide-keys.path
    dst: /usr/lib/systemd/system/lvs-agent-hide-keys.path
    file_info: *data
  - src: agent/packaging/lvs-agent-hide-keys.service
    dst: /usr/lib/systemd/system/lvs-agent-hide-keys.service
    file_info: *data
  - src: agent/packaging/lvs-agent-shutdown.service
    dst: /usr/lib/systemd/system/lvs-agent-shutdown.service
    file_info: *data
  - src: agent/packaging/lvs-agent.sysusers
    dst: /usr/lib/sysusers.d/lvs-agent.conf
    file_info: *data
  - src: agent/packaging/lvs-agent.modules-load
    dst: /usr/lib/modules-load.d/lvs-agent.conf
    file_info: *data
  - src: agent/packaging/lvs-agent.needrestart
    dst: /etc/needrestart/conf.d/lvs-agent.conf
    file_info: *data
    type: config
    packager: deb
  - src: agent/packaging/lvs-agent.lintian-overrides
    dst: /usr/share/lintian/overrides/lvs-agent
    file_info: *data
    packager: deb
  - src: agent/packaging/agent.hcl
    dst: /usr/share/doc/lvs-agent/examples/agent.hcl
    file_info: *data
    packager: deb
  - src: agent/packaging/copyright
    dst: /usr/share/doc/lvs-agent/copyright
    file_info: *data
    packager: deb
  - src: bin/package-files/THIRD_PARTY_LICENSES
    dst: /usr/share/doc/lvs-agent/THIRD_PARTY_LICENSES
    file_info: *data
    packager: deb
  - src: bin/package-files/debian-changelog.gz
    dst: /usr/share/doc/lvs-agent/changelog.gz
    file_info: *data
    packager: deb
  - src: bin/package-files/changelog.gz
    dst: /usr/share/doc/lvs-agent/NEWS.gz
    file_info: *data
    packager: deb
  - dst: /usr/share/doc/lvs-agent
    type: dir
    packager: rpm
  - dst: /usr/share/doc/lvs-agent/examples
    type: dir
    packager: rpm
  - src: agent/packaging/agent.hcl
    dst: /usr/share/doc/lvs-agent/examples/agent.hcl
    file_info: *data
    type: doc
    packager: rpm
  - src: agent/packaging/copyright
    dst: /usr/share/doc/lvs-agent/copyright
    file_info: *data
    type: doc
    packager: rpm
  - dst: /usr/share/licenses/lvs-agent
    type: dir
    packager: rpm
  - src: bin/package-files/THIRD_PARTY_LICENSES
    dst: /usr/share/licenses/lvs-agent/THIRD_PARTY_LICENSES
    file_info: *data
    type: license
    packager: rpm
  - src: LICENSE
    dst: /usr/share/licenses/lvs-agent/LICENSE
    file_info: *data
    type: license
    packager: rpm
  - src: bin/package-files/changelog.gz
    dst: /usr/share/doc/lvs-agent/changelog.gz
    file_info: *data
    type: doc
    packager: rpm
  - src: bin/package-files/man/*.gz
    dst: /usr/share/man/man8/
    file_info: *data
  - src: bin/package-files/completions/lvs-agent.bash
    dst: /usr/share/bash-completion/completions/lvs-agent
    file_info: *data
  - src: bin/package-files/completions/lvs-agent.fish
    dst: /usr/share/fish/vendor_completions.d/lvs-agent.fish
    file_info: *data
  - src: bin/package-files/completions/lvs-agent.zsh
    dst: /usr/share/zsh/vendor-completions/_lvs-agent
    file_info: *data
    packager: deb
  - src: bin/package-files/completions/lvs-agent.zsh
    dst: /usr/share/zsh/site-functions/_lvs-agent
    file_info: *data
    packager: rpm
