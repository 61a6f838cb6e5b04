#!/bin/bash
# A WireGuard server and a DNS server work in a project, also after a drain.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
vip_of() { swarm service inspect -f '{{range .Endpoint.VirtualIPs}}{{println .Addr}}{{end}}' "$1" | grep -o '^172\.28[.0-9]*'; }
node_of() { swarm service ps --filter desired-state=running --format '{{.Node}}' "$1"; }
is_refused() { ! resolves "$1"; }
check() {
    local web
    web=$(eth0_of web)
    same 172.28.0 "${web%.*}"
    same eth0 "$(route_of vpn)"
    await resolves shop_web
    await laptop_gets far 10.77.0.1:8099
    await laptop_gets near "$(vip_of shop_web)"
    laptop_gets near "${web%/*}"
    laptop busybox nslookup -type=a intranet.example 172.28.0.53 | grep 192.0.2.7
    same near "$(outside busybox wget -Y off -qO- 10.77.0.12:8080)"
}
init
join 2 worker
import_servers
write_project
swarm up
start_laptop
check

echo "# the daemon restores its rule, and keeps the interfaces through a restart"
home=$(node_of shop_vpn)
inside shop_vpn 'nft delete table inet swarmnet_forwarding'
on "${home#node}" network doctor --repair || true
await laptop_gets near "$(vip_of shop_web)"
before=$(tasks shop)
"$binary" lab stop --name "$lab" node2
"$binary" lab start --name "$lab" node2
await check
same "$before" "$(tasks shop)"

echo "# each node is drained"
for node in node1 node2; do
    swarm node update --availability drain "$node"
    check
    swarm node update --availability active "$node"
done

echo "# a stack asks a VIP after a server that is not there, and obeys the policy"
cat >stack.yaml <<END
services:
  client:
    image: localhost/busybox
    command: sleep 1d
    stop_signal: SIGKILL
    dns: [172.28.0.99, $(vip_of shop_resolver)]
    networks: [shop_default]
networks: {shop_default: {external: true}}
END
swarm stack deploy --detach=false -c stack.yaml other
await resolves other_client
swarm service update --label-add swarmnet.accept-from=web shop_resolver
await is_refused other_client
await resolves shop_web
