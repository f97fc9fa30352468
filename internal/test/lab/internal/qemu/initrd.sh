# Arguments: KERNEL VERSION WORK. Writes WORK/initrd, which mounts the host's files and starts WORK/init.
set -euo pipefail
kernel=$1 version=$2 work=$3
PATH=$PATH:/usr/sbin:/sbin
mkdir -p "$work"/initrd.d/{modules,root}
cd "$work/initrd.d"
cp "$(command -v busybox)" .
{
	echo '#!/busybox sh'
	modprobe -d "$kernel" -S "$version" -a --show-depends virtio_pci virtio_rng 9pnet_virtio 9p | while read -r verb module _; do
		name=modules/$(basename "$module" .xz)
		if [ "$verb" = insmod ] && [ ! -e "$name" ]; then
			xz -dcf "$module" >"$name"
			echo "/busybox insmod /$name"
		fi
	done
	echo '/busybox mount -t 9p -o trans=virtio,msize=512000,cache=loose root /root'
	echo "/busybox mount -t 9p -o trans=virtio,msize=512000 work /root${work@Q}"
	echo '/busybox mount -t devtmpfs dev /root/dev'
	echo "export LVS_MODULES=${kernel@Q}/lib/modules"
	echo "exec /busybox switch_root /root ${work@Q}/init"
} >init
chmod +x init
find . | busybox cpio -o -H newc >"$work/initrd"
