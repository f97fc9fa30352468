package proxy

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// systemdIsBusy freezes the bus, which is how a slow daemon-reload looks to the agent. The unit check has to notice that, and
// /servedz must not.
const systemdIsBusy = `served() { curl -sS --fail-with-body --cacert /etc/lvs-agent/ca.pem https://192.0.2.11:8443/servedz; }
systemctl daemon-reload; served
systemctl daemon-reexec; served

bus=$(systemctl show -P MainPID dbus)
trap 'kill -CONT $bus' EXIT
kill -STOP $bus
for _ in $(seq 100); do
	served
	if [[ $(lvs-agent status --json) = *systemd_busy* ]]; then sleep 1; served; exit 0; fi
	sleep 0.2
done
exit 1`

// onlyUnknownUnitIsMissing checks a unit that is inactive and one that does not exist. Both checks fail, but status may take
// only the first for an outage.
const onlyUnknownUnitIsMissing = `api() { curl -sS --fail-with-body --unix-socket /var/lib/lvs-agent/api.sock http://localhost/v1/check-scripts/other "$@"; }
failure() {
	api -X PUT --json "{\"unit\": \"$1\"}" >/dev/null
	for _ in $(seq 100); do
		if api | grep '"stopped":true'; then break; fi
		sleep 0.2
	done
	api -X DELETE >/dev/null
}
[[ $(failure mistyped.service) = *'"unit_missing":true'* ]] || { echo 'the unknown unit is not reported as missing'; exit 1; }
inactive=$(failure rescue.service)
[[ $inactive && $inactive != *unit_missing* ]] || { echo "the inactive unit is reported as: $inactive"; exit 1; }`

// testAlarms leaves the pair as it was.
func testAlarms(t *testing.T, s *stacks.Site) {
	ctx, holder := t.Context(), s.Directors[0]
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	must(holder.Run(ctx, systemdIsBusy))
	must(holder.Run(ctx, onlyUnknownUnitIsMissing))
	must(s.AwaitAllIsWell(ctx))

	must(holder.Run(ctx, "systemctl stop lvs-agent-shutdown"))
	must(lab.Await(ctx, func() error { return holder.Run(ctx, "[[ $(lvs-agent status --json) = *shutdown_unit_inactive* ]]") }))
	must(holder.Run(ctx, "systemctl enable --now lvs-agent-shutdown"))
	must(s.AwaitAllIsWell(ctx))
}
