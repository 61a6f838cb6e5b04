#!/bin/bash
# An application behind a WireGuard sidecar sends nothing past the tunnel, and Docker's commands know its name.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
start_provider
init
join 2 worker
import_client
write_project
swarm project up -d
await fetches
home=$(nodes_of shop_vpn shop_app)
other=node$((3 - ${home#node}))
same near "$(host "${other#node}" busybox wget -Y off -qO- "10.77.0.1${home#node}:8080")"
swarm exec app sh -ec 'wget -qO- db/hostname; echo kept >/data/row'
swarm exec vpn sh -c 'echo "# later" >>/etc/resolv.conf'
swarm exec shop-app-1 grep later /etc/resolv.conf
swarm service run shop_app -- wget -qO- "$target"

echo "# a repair, a crash, an update and a drain"
on "${home#node}" network doctor --repair
fetches
before=$(task_of shop_app)
swarm kill vpn
await is_replaced "$before"
VERSION=2 swarm project up -d
await fetches
swarm node update --availability drain "$home"
same "$other" "$(nodes_of shop_vpn shop_app)"
await fetches
same kept "$(swarm exec app cat /data/row)"

echo "# a container's name acts on its service"
swarm stop app
says 0 exited swarm project ps -a --format '{{.State}}' app
swarm start app
await fetches
same "" "$(leaks)"

echo "# the capture sees a service that is not behind the tunnel"
fetches shop-db-1
await grep -q secret "$work/capture"
await grep -q "> $target" "$work/capture"
