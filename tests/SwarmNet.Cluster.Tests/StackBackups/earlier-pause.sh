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
write_data shop tuesday
swarm stack restore -q --replace ../old.tar
has_data shop monday
swarm stack restore -q --replace --volume data ../old.tar
DATA=shop_rows swarm up -q --old-data take
has_data shop monday
swarm up -q --old-data take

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

echo "# back and forward during a restore, whose worker is of this release"
"$binary" lab stop --name "$lab" node2
"$binary" lab start --name "$lab" node2
await write_data shop tuesday
folder=$(dirname "$(on 2 volume inspect -f '{{.Mountpoint}}' shop_data)")
host 2 mount --bind "$folder" "$folder"
says 1 "The restore is incomplete" swarm stack restore -q --replace ../old.tar
binary=$release says 1 "cannot finish" swarm stack restore -q --replace ../old.tar
lead_with "$release"
host 2 umount "$folder"
await says 0 "is stopped" swarm why shop_web
lead_with "$binary"
await has_data shop monday 2>/dev/null
