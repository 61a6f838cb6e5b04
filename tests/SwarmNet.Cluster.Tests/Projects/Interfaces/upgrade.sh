#!/bin/bash
# The order of interfaces beside the latest release, whose file is the fifth argument, and which both hosts run at first.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
release=$5
is_ready() { [[ $(swarm node inspect -f '{{.Status.State}} {{.SwarmNet.FeatureLevel}}' "node$1") =~ ^ready\ (.+) ]] &&
    test "${BASH_REMATCH[1]}" "$2" "$level"; }
run_with() { # run_with SWARM HOST-NUMBER COMPARISON-WITH-THE-RELEASE'S-LEVEL
    "$binary" lab stop --name "$lab" "node$2"
    "$1" lab start --name "$lab" "node$2"
    await is_ready "$2" "$3"
}
has_own_eth0() { [[ $(eth0_of web) == 172.28.0.* ]]; }
has_ingress_eth0() { [[ $(eth0_of "$1") == 10.0.0.* ]]; }
is_served() { [ "$(outside busybox timeout 2 busybox wget -Y off -qO- 10.77.0.11:8080)" = near ]; }
init
join 2 worker
level=$(swarm node inspect -f '{{.SwarmNet.FeatureLevel}}' node1)
swarm node update --availability pause node1
import_servers
write_project

echo "# under an earlier leader, the order is Docker's, and the VPN gets a warning"
says 0 'eth0 of shop_vpn is not its egress, which needs a newer SwarmNet on node., node.' swarm up
has_ingress_eth0 web
before=$(tasks shop)

echo "# a deployed service keeps its interfaces"
run_with "$binary" 1 -gt
swarm up
same "$before" "$(tasks shop)"

echo "# an earlier worker can give the first network, and up says so once"
swarm down
says 0 'interfaces of shop_web have other names now.*"x-eth0: ingress"' swarm up
has_own_eth0
has_ingress_eth0 vpn
is_served
run_with "$binary" 2 -gt
swarm down
says 0 'interfaces of shop_vpn have other names now' swarm up
same "" "$(grep 'interfaces of shop_web' "$work/said" || true)"
start_laptop
await laptop_gets far 10.77.0.1:8099
before=$(swarm service ps -q shop_web)

echo "# both nodes go back, and forward again"
run_with "$release" 2 -eq
run_with "$release" 1 -eq
await is_served
swarm service update --force shop_vpn
run_with "$binary" 1 -gt
run_with "$binary" 2 -gt
await is_served
has_own_eth0
same "$before" "$(swarm service ps -q shop_web)"
has_ingress_eth0 vpn
swarm service update --force shop_vpn
await laptop_gets far 10.77.0.1:8099

echo "# the key keeps the earlier order"
sed -i 's/^    dns: .*/&\n    deploy: {x-eth0: ingress}/' compose.yaml
swarm up
has_ingress_eth0 web
