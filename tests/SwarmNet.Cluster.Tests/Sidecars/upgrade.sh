#!/bin/bash
# Sidecars beside the latest release, whose file is the fifth argument, and which both hosts run at first.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
release=$5
run_with() {
    "$binary" lab stop --name "$lab" "node$2"
    "$1" lab start --name "$lab" "node$2"
}
has_level() { [ "$(swarm node inspect -f '{{.SwarmNet.FeatureLevel}}' "$1")" -ge 25 ]; }
start_provider
init
join 2 worker
import_client
write_project

echo "# an earlier leader takes none of it"
says 1 'every manager' swarm up
same "" "$(swarm service ls -q)"

echo "# an earlier worker gets neither task"
run_with "$binary" 1
await has_level node1
swarm node update --availability pause node1
says 1 'too old' swarm up
same "" "$(nodes_of shop_vpn shop_app)"
run_with "$binary" 2
await fetches

echo "# an earlier client's one-off command has no egress"
binary=$release says 1 unreachable swarm service run shop_app -- wget -qO- "$target"

echo "# the worker goes back, and forward again"
run_with "$release" 2
sleep 10
run_with "$binary" 2
await fetches
swarm restart vpn
await fetches
same "" "$(leaks)"
