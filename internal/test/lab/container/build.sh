# Builds the root file system of the lab's containers in the current directory: Debian with systemd, and the programs that
# people put behind a VIP, with their own units. The packages come from where this host's do.
set -eu -o pipefail
export PATH="$PATH:/usr/sbin:/sbin"

packages=systemd,systemd-sysv,dbus,usr-is-merged,iproute2,iputils-arping,nftables,procps,psmisc,curl,openssl
packages+=,keepalived,vip-manager,haproxy,nginx-light,unbound,dnsmasq,bind9-dnsutils,conntrack,conntrackd,openssh-server,sudo
packages+=,postgresql,pgbouncer,patroni,python3-etcd,etcd-server,etcd-client,mariadb-server,redis-server,redis-sentinel

. /etc/os-release
apt-get indextargets --format "deb \$(REPO_URI) \$(RELEASE) \$(COMPONENT)" 'Created-By: Packages' 'Identifier: Packages' |
	grep -E " $VERSION_CODENAME(-updates|-security)? " >sources
mmdebstrap --quiet --mode=root --variant=essential --dpkgopt=force-unsafe-io \
	--hook-dir=/usr/share/mmdebstrap/hooks/merged-usr \
	--include="$packages" "$VERSION_CODENAME" disk sources

# A container boots only systemd, the journal and D-Bus. Tests start the rest.
rm -rf disk/etc/systemd/system/{multi-user,timers,getty}.target.wants disk/etc/rc?.d
systemctl --quiet --root="$PWD/disk" mask \
	console-getty.service getty-static.service ldconfig.service systemd-{logind,firstboot,journal-catalog-update}.service

# Each container gets its own identity, and knows no name server or package source of the host.
rm -f disk/etc/hostname disk/var/lib/dbus/machine-id
truncate --size 0 disk/etc/{machine-id,resolv.conf,apt/sources.list}
printf '%s localhost\n' 127.0.0.1 ::1 >disk/etc/hosts
