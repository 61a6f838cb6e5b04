#!/bin/bash
# Pauses beside the latest release, whose file is the fourth argument. Its worker node2 has the data.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
release=$4
init
join 2 worker
swarm node update --availability pause node1
write_shop
swarm up -q
write_data shop monday
inside shop_web 'head -c 30000000 /dev/urandom >/data/large'
lead_with() {
    "$binary" lab stop --name "$lab" node1
    "$1" lab start --name "$lab" node1
    await on 1 volume ls --cluster
}

echo "# an earlier leader"
swarm stack backup --stop shop ../old.tar
await has_data shop monday

echo "# an earlier worker, and an earlier client"
lead_with "$binary"
await swarm stack backup --stop shop ../new.tar
swarm stack restore -q --replace ../old.tar
binary=$release swarm stack restore -q --replace ../new.tar
binary=$release swarm stack backup --stop shop ../old.tar
await has_data shop monday

echo "# back and forward during a pause"
mkfifo ../pipe
"$binary" -H "$(socket 1)" stack backup --stop shop ../pipe &
exec 3<../pipe
head -c 1000000 <&3 >../slow.tar
kill -KILL $!
lead_with "$release"
await says 0 "is stopped" swarm why shop_web
lead_with "$binary"
await has_data shop monday 2>/dev/null
