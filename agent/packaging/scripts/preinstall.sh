#!/bin/sh
# Runs before the files are installed. dpkg passes "install" or "upgrade". rpm passes the resulting number of versions.
set -e

case "$1" in
install | upgrade | [1-9]) ;;
*) exit 0 ;;
esac

# An agent rejects state with a newer layout than its own, so check before anything changes. The installed binary reports
# the layout, using the default settings if agent.hcl is invalid. On a first installation, there is no binary.
newest=@LAYOUT@
layout=$(lvs-agent version --state-layout 2>/dev/null) ||
	layout=$(lvs-agent version --state-layout --config /dev/null 2>/dev/null) || layout=0
if [ "$layout" -gt "$newest" ]; then
	cat >&2 <<-END
		lvs-agent: a newer agent has written this director's state (layout $layout), but this package only supports up to
		layout $newest. Nothing was changed, and the running agent is unaffected.
		To downgrade anyway, follow "Roll back the agent" in the guide "Runbooks".
	END
	exit 1
fi

# rpm has no record of the units that it has enabled, so note for postinstall.sh that this one is new.
case "$1" in [1-9]) [ -e /usr/lib/systemd/system/lvs-agent-shutdown.service ] || touch /run/lvs-agent-shutdown.new || : ;; esac

# Save the unit, so that postinstall.sh can report whether it changed.
if [ -d /run/systemd/system ] && systemctl is-active --quiet lvs-agent; then
	systemctl cat lvs-agent 2>/dev/null | grep -v '^ *#' >/run/lvs-agent.before || :
fi
