#!/bin/bash
# The lab's hosts run the latest release, which is the fourth argument. The fifth is the stored archive of format 1.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
release=$4
is_ready() { [ "$(swarm node ls --format '{{.Status}}' | xargs)" = "Ready Ready" ] && inside shop_web true; }
switch_to() { # switch_to BINARY NODE
    "$binary" lab stop --name "$lab" "$2"
    "$1" lab start --name "$lab" "$2"
    await is_ready
}

init
join 2 worker
swarm node update --availability pause node1
write_shop
binary=$release swarm up -q
write_data shop monday
says 1 "newer SwarmNet on every manager" swarm stack backup shop ../shop.tar
says 1 "newer SwarmNet on every manager" swarm stack restore "$5"
switch_to "$binary" node1
says 1 "node2 runs an earlier release" swarm stack backup shop ../shop.tar
says 1 "no node can take volume" swarm stack restore "$5"
switch_to "$binary" node2
swarm stack backup --stop shop ../shop.tar
swarm stack restore --name staging ../shop.tar

echo "# back and forward"
switch_to "$release" node1
same "shop_password staging_password" "$(swarm secret ls --format '{{.Name}}' | xargs)"
switch_to "$binary" node1
PORT=8081 says 1 "would get the proxy route" swarm up -p staging
has_data shop monday

echo "# the stored archive, whose image has no program"
swarm stack restore -d "$5"
same monday "$(swarm volume export sample_data | tar -xO ./row)"
