#!/bin/bash
# All hosts are lost, and the swarm's own backup comes back first. One project had its data on the manager, and one on a worker.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
init
write_shop
swarm up -q
join 2 worker
swarm node update --availability pause node1
echo 'x-standby-copies: {every: 1m}' >standby.yaml
blog() { PORT=8081 swarm up -q -p blog -f compose.yaml -f standby.yaml "$@"; }
blog
swarm node update --availability active node1
for stack in shop blog; do
    write_data $stack $stack
    swarm stack backup $stack ../$stack.tar
done
swarm backup ../swarm.backup
for node in node1 node2; do "$binary" lab stop --name "$lab" --kill $node; done

manager=3
says 0 "stack restore --replace" swarm restore --advertise-addr 10.77.0.13 ../swarm.backup
swarm image import "$busybox" localhost/busybox
says 1 "stack restore --replace" swarm up -q --timeout 30s
says 1 "stack restore --replace" blog --timeout 30s
swarm image rm localhost/busybox
says 1 "swarm node rm node2" swarm stack restore --replace ../blog.tar
swarm node rm --force node2
for stack in shop blog; do
    swarm stack restore -q --timeout 2m --replace ../$stack.tar
    has_data $stack $stack
done
swarm up --dry-run
blog --dry-run
