# Builds the disk, kernel and initrd of a stock Debian in the current directory.
# Usage: stock.sh SUITE PACKAGE,...
# The packages come from this host's Debian mirror.
set -eu -o pipefail
export PATH="$PATH:/usr/sbin:/sbin"
suite=$1
packages=linux-image-amd64,initramfs-tools,zstd,systemd,systemd-sysv,dbus,udev,kmod,iproute2,iputils-ping,ipvsadm,procps,curl,$2

mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Identifier: Packages' 'Origin: Debian' 'Label: Debian' | sed -n 1p)
[ -n "$mirror" ] || { echo 'this host has no Debian mirror: run apt-get update on Debian' >&2; exit 1; }
echo "deb $mirror $suite main" >sources

# An initrd with only the drivers of QEMU's devices is quick to build and to unpack.
mkdir -p early/etc/initramfs-tools/conf.d
echo MODULES=list >early/etc/initramfs-tools/conf.d/lab
printf '%s\n' virtio_pci virtio_blk virtio_net virtio_rng 9pnet_virtio 9p crc32c ext4 >early/etc/initramfs-tools/modules

mmdebstrap --quiet --mode=root --variant=apt --architectures=amd64 --include="$packages" --dpkgopt=force-unsafe-io \
	--dpkgopt='path-exclude=*/modules/*/kernel/'{sound,drivers/{gpu,infiniband,media,net/ethernet,net/wireless,scsi}}'/*' \
	--setup-hook='cp -r early/etc "$1"' "$suite" root sources

# Tests enable the network manager and the firewall that they want.
for unit in NetworkManager firewalld netfilter-persistent nftables ufw; do
	rm -f root/etc/systemd/system/*.wants/"$unit"*.service
done
rm -f root/etc/systemd/system/timers.target.wants/* root/etc/systemd/system/dbus-org.fedoraproject.FirewallD1.service
for unit in getty-static getty@tty1 serial-getty@ttyS2; do
	ln -s /dev/null "root/etc/systemd/system/$unit.service"
done

mkdir -p root/etc/systemd/system/sysinit.target.wants
sed 's|-t hostfs -o .* lab /run/lab|-t 9p -o trans=virtio,msize=512000 lab /run/lab|' lab.service >root/etc/systemd/system/lab.service
ln -s ../lab.service root/etc/systemd/system/sysinit.target.wants/

# The guest has no route to a mirror or a name server, and gets its own name and ID.
rm -f root/etc/apt/sources.list root/etc/apt/sources.list.d/* root/etc/hostname
: >root/etc/resolv.conf
: >root/etc/machine-id

cp root/boot/vmlinuz-* kernel
cp root/boot/initrd.img-* initrd
mke2fs -q -t ext4 -d root disk 3G
