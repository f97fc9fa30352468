#!/bin/sh
# Runs before the package's files go. dpkg says "remove" when no other version follows, and rpm 0.
set -e
# An rpm transaction cannot roll back, so its scriptlets report a failure and succeed.
case "$1" in [0-9]*) trap 'exit 0' EXIT ;; esac

case "$1" in
remove | 0) ;;
*) exit 0 ;;
esac

if [ "$1" = remove ]; then # it stays enabled until the package is purged
	[ ! -d /run/systemd/system ] || deb-systemd-invoke stop lvs-agent.service
else
	[ ! -d /run/systemd/system ] || systemctl stop lvs-agent
	systemctl --quiet --no-reload disable lvs-agent
fi

# The kernel goes on balancing. A copy of the program can end that later, by the state that stays.
lvs-agent version --state-layout >/dev/null 2>&1 || [ -e /var/lib/lvs-agent/state.db ] || exit 0 # there never was one
left=$(lvs-agent release --ipvs --dry-run) || left="what ipvsadm -Ln prints"
if [ -n "$left" ]; then
	install -m 0700 /usr/bin/lvs-agent /var/lib/lvs-agent-removed
	cat <<-END
		lvs-agent: this stays in the kernel until the next reboot, and clients may be served through it:
		$left
		To take it out, run /var/lib/lvs-agent-removed release --ipvs$([ "$1" = 0 ] || echo ', or apt purge lvs-agent').
	END
fi
