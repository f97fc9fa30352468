#!/bin/sh
# Runs before the files are removed. On removal, as opposed to an upgrade, dpkg passes "remove" and rpm passes 0.
set -e
# An rpm transaction cannot roll back, so its scriptlets report a failure and succeed.
case "$1" in [0-9]*) trap 'exit 0' EXIT ;; esac

case "$1" in
remove | 0) ;;
*) exit 0 ;;
esac

if [ "$1" = remove ]; then # they stay enabled until the package is purged
	[ ! -d /run/systemd/system ] || deb-systemd-invoke stop lvs-agent-shutdown.service lvs-agent.service
else
	[ ! -d /run/systemd/system ] || systemctl stop lvs-agent-shutdown lvs-agent
	systemctl --quiet --no-reload disable lvs-agent-shutdown lvs-agent
fi

# If the service has not run since boot, everything in the kernel belongs to other programs.
[ -d /run/lvs-agent ] || [ ! -d /run/systemd/system ] || exit 0

# IPVS keeps forwarding after removal. Keep a copy of the binary, which can clear the services later using the saved state.
lvs-agent version --state-layout >/dev/null 2>&1 || [ -e /var/lib/lvs-agent/state.db ] || exit 0 # no state exists
left=$(lvs-agent release --ipvs --dry-run) || left="the services listed by ipvsadm -Ln"
if [ -n "$left" ]; then
	install -m 0700 /usr/bin/lvs-agent /var/lib/lvs-agent-removed
	mkdir -p /run/lvs-agent # its absence shows postremove.sh that the host has rebooted
	cat <<-END
		lvs-agent: these objects remain in the kernel until the next reboot and may still serve clients:
		$left
		To remove them, run /var/lib/lvs-agent-removed release --ipvs$([ "$1" = 0 ] || echo ', or apt purge lvs-agent').
	END
fi
