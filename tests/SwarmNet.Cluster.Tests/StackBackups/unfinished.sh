#!/bin/bash
# The leader finishes a restore, or says why it cannot. node1 leads and has the data.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
init
join 2 manager
join 3 manager
for node in node2 node3; do swarm node update --availability pause $node; done
write_shop
swarm up -q
write_data shop monday
swarm stack backup shop ../shop.tar.zst
folder=$(dirname "$(swarm volume inspect -f '{{.Mountpoint}}' shop_data)")
manager=2

# A mount point cannot be renamed, so the restore stops after ./uploads.
block() { write_data shop tuesday; host 1 mount --bind "$folder" "$folder"; }
unblock() { host 1 umount "$folder"; }
get_stuck() { block; says 1 "The restore is incomplete" swarm stack restore -q --replace ../shop.tar.zst; }

echo "# the client and the leader die in the middle"
block
"$binary" -H "$(socket 2)" stack restore --replace ../shop.tar.zst 2>../errors &
await grep "The leader tries again" ../errors
kill -KILL $!
says 1 "waits for a restore" swarm service start shop_web
"$binary" lab stop --name "$lab" --kill node1
unblock
"$binary" lab start --name "$lab" node1
await has_data shop monday 2>/dev/null

echo "# a rollback and a prune after it"
says 0 "restore" swarm stack history shop
says 0 "warning: the data stays" swarm stack rollback -q shop 1
on 1 volume prune --all --force
same tuesday "$(host 1 sh -c "cat $folder.replaced-*/_data/row")"

echo "# nothing starts on half of a restore, and another one takes over"
get_stuck
says 1 "cannot finish" swarm why
{ swarm doctor || true; } | grep "cannot finish"
says 1 "cannot finish" swarm up -q
says 1 "cannot finish" swarm project run -T web true </dev/null
says 1 "cannot finish" swarm stack backup shop ../none.tar
says 1 "cannot finish" swarm stack restore --replace --volume data ../shop.tar.zst
swarm stack restore -q --replace ../shop.tar.zst >../second &
await grep "The leader finishes" ../second
unblock
wait $!
has_data shop monday

echo "# down gives it up"
get_stuck
mixed="may be of two times.*replaced: shop_.-uploads; not replaced: shop_data"
says 0 "$mixed" swarm down
unblock
says 1 "$mixed" swarm why
{ swarm doctor || true; } | grep "$mixed"
says 0 "$mixed" swarm stack backup shop ../mixed.tar
says 0 "$mixed" swarm stack restore --check ../mixed.tar
says 2 "shop_web" swarm up --dry-run --accept-mixed-volumes
says 1 "$mixed.*--accept-mixed-volumes" swarm up -q
says 1 "$mixed" swarm project run -T web true </dev/null
says 1 "$mixed" swarm stack deploy -c compose.yaml shop
swarm stack restore -q --replace ../shop.tar.zst
has_data shop monday

echo "# the backup of that state needs the choice again, once"
swarm down
says 0 "the archive.*$mixed" swarm stack restore -q --replace ../mixed.tar
says 1 "$mixed" swarm project up -d
says 0 "going on.*$mixed" swarm up -q --accept-mixed-volumes
same "tuesday monday" "$(inside shop_web 'cat /data/row /uploads/photo' | xargs)"
VERSION=2 swarm up -q
swarm why

echo "# a service that the archive lacks starts again with a rollback, or with its files"
echo "services: {extra: {image: localhost/busybox, command: [httpd, -f], stop_signal: SIGKILL}}" >compose.override.yaml
swarm up -q
for step in "stack rollback -q shop" "up -q"; do
    swarm stack restore -q --replace ../shop.tar.zst
    says 0 "the restored archive does not have it" swarm why shop_extra
    read -ra words <<<"$step"
    swarm "${words[@]}"
    inside shop_extra true
done
rm compose.override.yaml
swarm up -q --remove-orphans

echo "# the data that a restore leaves on a lost host outlasts a prune"
write_data shop thursday
swarm node update --availability active node2
"$binary" lab stop --name "$lab" --power-off node1
await says 0 '^down' swarm node inspect -f '{{.Status.State}}' node1
says 0 "stays on node1" swarm stack restore -q --replace ../shop.tar.zst
"$binary" lab start --name "$lab" node1
await says 125 "was released" on 1 run --rm -v shop_data:/data localhost/busybox true
on 1 container prune --force
on 1 volume prune --all --force
same thursday "$(host 1 cat "$folder/_data/row")"

echo "# the backup of a project that is down comes back in another swarm"
write_data shop friday
name=$(inside shop_web hostname)
swarm down
says 0 "shop is down" swarm stack backup shop ../down.tar.gz
same friday "$(tar -xzOf ../down.tar.gz volumes/shop_data/row)"
manager=3
swarm leave --force
init
says 0 "Deploy shop from its files" swarm stack restore ../down.tar.gz
swarm up -q
has_data shop friday
same "$name" "$(inside shop_web hostname)"
