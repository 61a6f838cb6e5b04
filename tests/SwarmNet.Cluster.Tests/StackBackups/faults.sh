#!/bin/bash
# Each fault gives one error or a whole archive, and leaves the project as it was. node2 has the data, on a small disk.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
volumes=$(dirname "$(dirname "$(on 2 volume inspect -f '{{.Mountpoint}}' "$(on 2 volume create probe)")")")
host 2 mount -t tmpfs -o size=400m,mode=700 volumes "$volumes"
init
join 2 manager
join 3 manager
for node in node1 node3; do swarm node update --availability pause $node; done
write_shop
swarm up -q
write_data shop monday
inside shop_web 'head -c 60000000 /dev/urandom >/data/large'
swarm stack backup shop ../shop.tar
write_data shop tuesday
before=$(tasks shop)

is_tidy() { [ -z "$(host 2 find "$volumes" -path '*/.incoming/*' -o -path '*/.snapshots/*')" ]; }
is_untouched() { same "$before" "$(tasks shop)"; has_data shop tuesday; await is_tidy; }
runs_again() { await inside shop_web true 2>/dev/null; before=$(tasks shop); }
start() { # start ARGUMENT...: a shell's background job would ignore Ctrl+C
    env --default-signal=INT "$binary" -H "$(socket "$manager")" "$@" 2>../errors &
    client=$!
}
finish() { wait "$client" || { local code=$?; cat ../errors; return $code; }; }
begin_backup() { # It blocks in the large volume until the pipe is read.
    start stack backup "$@" shop ../pipe
    exec 3<../pipe
    head -c 1000000 <&3 >../slow.tar
}
is_whole_or_fails() {
    cat <&3 >>../slow.tar
    if finish; then
        swarm stack restore --check ../slow.tar
        same tuesday "$(tar -xOf ../slow.tar volumes/shop_data/row)"
    else
        grep -q "No backup was made" ../errors
        says 1 "cut off" swarm stack restore --check ../slow.tar
    fi
}
mkfifo ../pipe

echo "# a cut-off and a damaged archive, and a path that leads outside"
head -c 30000000 ../shop.tar | says 1 "cut off" swarm stack restore --replace -
LC_ALL=C sed 's/monday/sunday/' ../shop.tar >../bad.tar
says 1 "checksum is wrong" swarm stack restore --replace ../bad.tar
block=$(tar -tRf ../shop.tar | sed -n 's,^block \([0-9]*\): swarmnet/lists/.*,\1,p' | sed -n 1p)
{ head -c $((block * 512)) ../shop.tar; tar -cP --transform 's,^,volumes/shop_data/../../,' password; } >../bad.tar
says 1 "leads outside" swarm stack restore --replace ../bad.tar
is_untouched

echo "# Ctrl+C in a restore and in a backup"
start stack restore --replace ../pipe
exec 3>../pipe
head -c 30000000 ../shop.tar >&3
kill -INT "$client"
says 130 "Nothing was restored" finish
exec 3>&-
begin_backup
kill -INT "$client"
says 130 "No backup was made" finish
exec 3<&-
is_untouched

echo "# the client's disk is full"
mkdir ../small
# shellcheck disable=SC2016
says 1 "No space left" unshare -m sh -c 'mount -t tmpfs -o size=1m small ../small; echo earlier >../small/shop.tar
    "$@"; code=$?; [ "$(cat ../small/*)" = earlier ] || exit 9; exit $code' - "$binary" -H "$(socket 1)" stack backup shop ../small/shop.tar
is_untouched

echo "# the node's disk is full"
host 2 mount -o remount,size=90m "$volumes"
says 1 "does not fit" swarm stack restore --replace ../shop.tar
says 1 "Pass --stop" swarm stack backup shop ../none.tar
[ ! -e ../none.tar ]
is_untouched
swarm stack backup --stop shop - | swarm stack restore --check -
runs_again
begin_backup --stop
kill -TERM "$client"
says 130 "No backup was made" finish
exec 3<&-
runs_again
is_untouched
host 2 mount -o remount,size=400m "$volumes"

echo "# a firewall leaves only the tunnel, and a deployment comes meanwhile"
host 2 nft 'add table inet fault; add chain inet fault in { type filter hook input priority 0; }
    add rule inet fault in tcp dport 32768-65535 tcp flags == syn reject with tcp reset'
swarm stack backup shop - | swarm stack restore --check -
host 2 nft delete table inet fault
begin_backup
VERSION=2 swarm up -q
is_whole_or_fails

echo "# a drain"
swarm node update --availability active node3
begin_backup
swarm node update --availability drain node2
is_whole_or_fails
runs_again
is_untouched

echo "# a new leader"
leader=$(swarm node ls --format '{{.Hostname}} {{.ManagerStatus}}' | sed -n 's/node\(.\) Leader/\1/p')
manager=$((leader == 2 ? 1 : 2))
begin_backup
"$binary" lab stop --name "$lab" --kill "node$leader"
is_whole_or_fails
"$binary" lab start --name "$lab" "node$leader"
runs_again
has_data shop tuesday

echo "# a single volume, unless another stack uses it"
swarm stack restore -q --replace --volume ./uploads ../shop.tar
same "tuesday monday" "$(inside shop_web 'cat /data/row /uploads/photo' | xargs)"
swarm service create -d --name other --replicas 0 --mount source=shop_data,target=/data localhost/busybox true
says 1 "other uses it" swarm stack restore --replace --volume data ../shop.tar
says 1 "other uses it" swarm stack restore --replace ../shop.tar

echo "# a host's path, and autolock"
swarm service update -q --mount-add "type=bind,source=$labs/$lab,target=/host" shop_web
says 1 "pass --exclude $labs/$lab" swarm stack backup shop ../none.tar
swarm update --autolock >/dev/null
says 1 "pass --plaintext-secrets" swarm stack backup --exclude "$labs/$lab" shop ../none.tar
swarm stack backup --exclude "$labs/$lab" --plaintext-secrets shop - | says 0 "$lab was left out" swarm stack restore --check -
