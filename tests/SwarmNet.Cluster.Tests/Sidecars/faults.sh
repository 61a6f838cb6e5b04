#!/bin/bash
# A sidecar that cannot connect, restarted daemons, backups, roles, and a tunnel that a joining service makes.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
start_provider
init
import_client
write_project
swarm up
fetches

echo "# a restarted daemon leaves the tunnel's routes alone, and still orders the stop"
before=$(tasks shop)
"$binary" lab stop --name "$lab" node1
"$binary" lab start --name "$lab" node1
await fetches
await swarm why
same "$before" "$(tasks shop)"
swarm restart vpn
await fetches

echo "# the owner crashes while the daemon is stopped"
process=$(swarm inspect -f '{{.State.Pid}}' "$(swarm ps -qf name=shop_vpn)")
joined=$(swarm inspect -f '{{.State.Pid}}' "$(swarm ps -qf name=shop_app)")
"$binary" lab stop --name "$lab" node1
host 1 kill -KILL "$process"
await says 0 'state DOWN' host 1 nsenter -n -t "$joined" ip link show eth0
"$binary" lab start --name "$lab" node1
await fetches

echo "# without its tunnel, the application waits"
swarm exec vpn touch /state/broken
swarm kill vpn
await says 1 'had a tunnel before and has none now' swarm why shop_app
swarm project run --rm --no-deps -T app wget -qO- "$target" </dev/null >"$work/one-off" 2>"$work/one-off.log" &
one_off=$!
swarm service update --detach --force shop_app
await grep 'The command is waiting for the network of shop_vpn, which had a tunnel' "$work/one-off.log"
sleep 4
same '' "$(cat "$work/one-off")"
swarm exec vpn rm /state/broken
wait $one_off
same far "$(cat "$work/one-off")"
await fetches
swarm stop vpn
await says 1 'shop_vpn, which does not run' swarm why shop_app
says 1 'has not started: waiting for the network of shop_vpn' swarm restart app
swarm start vpn
await fetches

echo "# a backup, its restore and a copy"
swarm exec app sh -c 'echo kept >/data/row'
swarm stack backup --stop shop "$work/shop.tar"
swarm stack restore --replace "$work/shop.tar"
await fetches
same kept "$(swarm exec app cat /data/row)"
swarm stack restore --name copy "$work/shop.tar"
says 0 '"swarmnet.network-of": "copy_vpn"' swarm service inspect copy_app
same far "$(swarm project run --rm -T app wget -qO- "$target" </dev/null)"

echo "# it still waits after scaling to 0, and after a restore that follows down"
waits() { await says 1 'had a tunnel before and has none now' swarm why shop_app; }
swarm exec vpn touch /state/broken
swarm stack backup --stop shop "$work/broken.tar"
swarm service scale -d shop_app=0
await says 0 '^0$' eval 'swarm service ps -q shop_app | wc -l'
swarm service scale -d shop_app=1
waits
swarm down
swarm stack restore -d --replace "$work/broken.tar"
waits
swarm exec vpn rm /state/broken
await fetches

echo "# rules and roles are the owner's"
says 1 'set the rule on that service' swarm service update --egress-to none shop_app
says 1 'one replica' swarm service scale shop_vpn=2
token=$(swarm access create night --role operate)
SWARM_TOKEN=$token says 1 'the network of shop_vpn, which has' swarm exec app true
SWARM_TOKEN=$token swarm exec shop-db-1 true
swarm down

echo "# a joining service in a profile"
echo 'services: {app: {profiles: [app]}}' >compose.override.yaml
same far "$(swarm project run --rm -T app wget -qO- "$target" </dev/null)"
swarm up --profile app
before=$(tasks shop)
swarm up
same "$before" "$(tasks shop)"
rm compose.override.yaml
swarm down

echo "# both join a third service"
sed -i -e '/^    ports:/c\    network_mode: service:db\n    healthcheck: {test: ip route | grep default.*wg0, interval: 1s, retries: 30}' \
    -e 's/^    network_mode: service:vpn/&\n    depends_on: {vpn: {condition: service_healthy}}/' compose.yaml
swarm up
fetches
before=$(task_of shop_app)
swarm kill shop-db-1
await is_replaced "$before"
swarm restart shop-db-1
await fetches
swarm down -v
same "" "$(leaks)"
