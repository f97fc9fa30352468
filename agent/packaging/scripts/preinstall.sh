#!/bin/sh
# Runs before the package's files are there. dpkg says "install" or "upgrade", and rpm how many versions there will be.
set -e

case "$1" in
install | upgrade | [1-9]) ;;
*) exit 0 ;;
esac

# An agent refuses a state whose layout is newer than its own. This is the last moment at which nothing has changed. The
# program that is installed says which layout the state has, by the defaults if agent.hcl has a mistake. That of the first
# release does not know the flag, and has an older layout.
newest=@LAYOUT@
layout=$(lvs-agent version --state-layout 2>/dev/null) ||
	layout=$(lvs-agent version --state-layout --config /dev/null 2>/dev/null) || layout=0
if [ "$layout" -gt "$newest" ]; then
	cat >&2 <<-END
		lvs-agent: a newer agent has written this director's state (layout $layout), and the one in this package reads up to
		layout $newest. Nothing has changed, and the agent that runs goes on.
		To go back all the same, you need a backup that an agent of this version has made: the guide "Upgrading agents" has the
		steps.
	END
	exit 1
fi

# For postinstall.sh, which says whether the service's settings have changed.
if [ -d /run/systemd/system ] && systemctl is-active --quiet lvs-agent; then
	systemctl cat lvs-agent 2>/dev/null | grep -v '^ *#' >/run/lvs-agent.before || :
fi
