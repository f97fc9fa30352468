#!/bin/sh
# Shared start of the init script of VMs that use the host file system. It sets up the bare kernel.
# BusyBox, being static, starts in half the time of other programs, which is what a guest spends most of its time with.
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

busybox mount -t proc proc /proc
busybox mount -t sysfs sys /sys
busybox mount -t tmpfs tmpfs /run
busybox mkdir -p /dev/pts /dev/shm /run/netns /run/lock
busybox mkdir -m 1777 /run/tmp
busybox mount -t devpts devpts /dev/pts
busybox mount -t tmpfs tmpfs /dev/shm
busybox ln -s /proc/self/fd /dev/fd
busybox ln -s fd/0 /dev/stdin
busybox ln -s fd/1 /dev/stdout
busybox ln -s fd/2 /dev/stderr
ulimit -n 65536
# The Go runtime's monitor thread sleeps for 20 us at a time, which is less than a context switch takes here. With 1 ms of
# timer slack, which all processes inherit, it leaves the CPU to the program. Real-time threads have no slack.
echo 1000000 >/proc/self/timerslack_ns

# Modules are looked for under /lib/modules, where the host has its own kernel's, if any. An ordinary
# user cannot create that directory if it is missing, but modprobe can use another one.
modules=${LVS_MODULES:-/usr/lib/uml/modules}/$(busybox uname -r)
if busybox mkdir -p /lib/modules 2>/dev/null && busybox mount -t tmpfs tmpfs /lib/modules; then
	busybox ln -s "$modules" /lib/modules/
else
	busybox mkdir -p /run/kernel/lib/modules
	busybox ln -s "$modules" /run/kernel/lib/modules/
	printf '#!/bin/sh\nexec modprobe -d /run/kernel "$@"\n' >/run/kernel/modprobe
	busybox chmod +x /run/kernel/modprobe
	echo /run/kernel/modprobe >/proc/sys/kernel/modprobe
	export MODPROBE_OPTIONS='-d /run/kernel'
fi
# The netlink family of IPVS does not load its module. The kernel loads all the others (schedulers,
# kinds of links, tunnels) on first use.
modprobe -a ip_vs
busybox ip link set lo up
