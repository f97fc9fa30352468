# Builds the disk of the lab's machines in the current folder: a Debian with systemd, as its own packages set it up.
# The packages come from where this machine's do.
set -eu -o pipefail
export PATH="$PATH:/usr/sbin:/sbin"

# What a director has beyond what every Debian does.
packages=apt,systemd,systemd-sysv,dbus,udev,kmod,iproute2,iputils-ping,ipvsadm,procps,psmisc,curl,usr-is-merged,keepalived,haproxy,nginx-light
packages+=,cloud-init,netplan.io

. /etc/os-release
apt-get indextargets --format "deb \$(REPO_URI) \$(RELEASE) \$(COMPONENT)" 'Created-By: Packages' 'Identifier: Packages' |
	grep -E " $VERSION_CODENAME(-updates|-security)? " >sources
mmdebstrap --quiet --mode=root --variant=essential --dpkgopt=force-unsafe-io \
	--hook-dir=/usr/share/mmdebstrap/hooks/merged-usr \
	--include="$packages" "$VERSION_CODENAME" root sources

mkdir -p root/lib/modules root/etc/systemd/system/systemd-udev-trigger.service.d
cp -r /usr/lib/uml/modules/* root/lib/modules/
cp lab.service root/etc/systemd/system/
systemctl --quiet --root="$PWD/root" enable lab.service systemd-networkd.service
# Tests enable these. Otherwise every boot would wait for all networks.
systemctl --quiet --root="$PWD/root" disable {keepalived,haproxy,nginx}.service

# cloud-init runs only if the kernel command line enables it. It reads a local seed, and queries no metadata service.
cat >root/etc/cloud/cloud.cfg.d/99_lab.cfg <<'END'
datasource_list: [NoCloud]
system_info: {network: {renderers: [netplan]}}
locale: false
resize_rootfs: false
growpart: {mode: "off"}
ssh_genkeytypes: []
END
mkdir -p root/etc/systemd/system/cloud-init-local.service.d
printf '[Unit]\nAfter=lab.service\n' >root/etc/systemd/system/cloud-init-local.service.d/lab.conf

# A disk does not outlive its test. So packages are installed without waiting for it.
echo force-unsafe-io >root/etc/dpkg/dpkg.cfg.d/lab

# Without what is for hardware that this kernel cannot have, or for the internet, a machine boots in half the time.
systemctl --quiet --root="$PWD/root" mask \
	modprobe@{configfs,dm_mod,drm,efi_pstore,fuse,loop}.service sys-{fs-fuse-connections,kernel-config,kernel-debug,kernel-tracing}.mount \
	apt-daily{,-upgrade}.timer getty-static.service console-getty.service getty@tty1.service systemd-{pstore,repart}.service
# Generators run at every boot and daemon-reload, where they take most of the time. These have nothing to generate here.
mkdir -p root/etc/systemd/system-generators
for name in cryptsetup debug getty gpt-auto hibernate-resume integritysetup rc-local run system-update veritysetup; do
	ln -s /dev/null "root/etc/systemd/system-generators/systemd-$name-generator"
done
cat >root/etc/systemd/system/systemd-udev-trigger.service.d/lab.conf <<'END'
[Service]
ExecStart=
ExecStart=-udevadm trigger --type=devices --action=add --subsystem-match=net --subsystem-match=block
END

: >root/etc/machine-id # each machine gets its own
mke2fs -q -t ext4 -d root disk 2G
