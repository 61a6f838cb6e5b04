#!/bin/bash
# A running application gets a VPN and loses it again, with its port and its data.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
answers() { [ "$(outside curl -sf -m 2 --noproxy '*' "10.77.0.1${home#node}:$1")" = near ]; }
answers_nodes() { [ "$(host "${other#node}" timeout 2 busybox wget -Y off -qO- "10.77.0.1${home#node}:8080")" = near ]; }
is_home() { same "$home kept" "$(nodes_of shop_app) $(swarm exec app cat /data/row)"; }
start_provider
init
join 2 worker
import_client
cat >direct.yaml <<'END'
services:
  app: {image: localhost/vpn, container_name: app, command: app, ports: ["${APP:-8080}:80"], volumes: ["data:/data"]}
  db: {image: localhost/busybox, command: [httpd, -f, -h, /etc], stop_signal: SIGKILL, ports: ["${DB:-8081}:80"]}
volumes: {data: {}}
END

echo "# two services swap their ports"
APP=8081 DB=8080 swarm up -f direct.yaml
home=$(nodes_of shop_app)
other=node$((3 - ${home#node}))
swarm exec app sh -c 'echo kept >/data/row'
swarm up -f direct.yaml
await answers 8080
is_home

echo "# the port goes to a new VPN, and comes back in a rollback"
write_project
swarm up
await answers_nodes
is_home
says 1 'shop_vpn was added since, and has port 8080' swarm stack rollback shop
swarm stack rollback --prune shop
await answers 8080
is_home

echo "# a tunnel that came late is required after a drain"
sed -i 's/^    command: vpn/    command: sh -c "sleep 16; exec vpn"/' compose.yaml
swarm up
await swarm exec vpn sh -c 'ip route | grep default.*wg0'
sleep 2
before=$(leaks)
swarm node update --availability drain "$home"
await fetches
swarm node update --availability active "$home"
read -r home other <<<"$other $home"
same "$before" "$(leaks)"

echo "# the owner is updated, and then renamed"
write_project
swarm up | tee up.log
says 1 ^0 grep -c 'ended once' up.log
fetches
sed -i -e 's/^  vpn:/  tunnel:/' -e 's/service:vpn/service:tunnel/' compose.yaml
says 1 remove-orphans swarm up
swarm up --remove-orphans
await answers_nodes
is_home
same "$before" "$(leaks)"

echo "# down forgets the tunnel"
swarm down
sed -i 's/^    command: vpn/    command: sleep 1d/' compose.yaml
swarm up
fetches
