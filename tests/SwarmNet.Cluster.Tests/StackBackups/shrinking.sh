#!/bin/bash
# A file shrinks while cp or export reads it. The files of sysfs always have less than their size says.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
init
join 2 worker
swarm node update --availability pause node1
short=/sys/devices/system/cpu/online
cat >compose.yaml <<END
services:
  web:
    image: localhost/busybox
    command: [sh, -c, "seq 500000 >/data/z; sleep 1d"]
    stop_signal: SIGKILL
    volumes: ["$short:/data/log:ro"]
    deploy: {replicas: 2}
END
swarm up -q
id=$(on 2 ps -qf name=shop_web.1)
await inside shop_web 'grep -q 500000 /data/z'
dockers() { docker -H "$(socket "$manager")" "$@"; }
to_file() { "$@" >../archive; }

# Far more than all buffers on the way hold, so the file is being read when the reader pauses.
shrink_during() {
    inside shop_web 'truncate -s 200M /big'
    "$@" | { head -c 20M >/dev/null; inside shop_web 'echo new >/big' </dev/null; cat >/dev/null; }
}

for manager in 1 2; do
    for client in swarm dockers; do
        echo "# $client on node$manager"
        says 1 'log"? shrank during the copy' $client cp "$id:/data" "../$client$manager"
        same "$(od -c $short)" "$(od -c "../$client$manager/log")"
        same 500000 "$(tail -n 1 "../$client$manager/z")"
    done
done

manager=1
says 1 '"data/log" shrank' to_file swarm cp "$id:/data" -
says 2 'shrank during the copy' tar -xf ../archive -C ..
same 500000 "$(tail -n 1 ../data/z)"
says 1 'EOF|reset' to_file dockers cp "$id:/data" -
says 1 '"big" shrank' shrink_during swarm export "$id"
says 1 'EOF|reset' shrink_during dockers export "$id"
says 1 '"log" shrank' swarm project cp web:/data/log ../log

echo "# into containers"
says 1 '"online" shrank' swarm project cp $short web:/tmp
for slot in 1 2; do same "$(od -c $short)" "$(swarm exec shop_web.$slot cat /tmp/online | od -c)"; done
says 1 'unexpected EOF in "online"' dockers cp $short "$id:/data"
