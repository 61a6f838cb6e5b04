#!/bin/bash
# Updates and drains of a project with data.
# shellcheck source=../../StackBackups/common.sh
. "$(dirname "$0")/../../StackBackups/common.sh"
home=2
export VERSION=1

is_ready() { [ "$(swarm node inspect -f '{{.Status.State}}' "node$1")" = ready ]; }
restart() { # restart HOST-NUMBER
    "$binary" lab stop --name "$lab" "node$1"
    "$binary" lab start --name "$lab" "node$1"
    await is_ready "$1"
}
in_volume() { host "$home" sh -ec "cd $(on "$home" volume inspect -f '{{.Mountpoint}}' shop_rows); $1"; }
created() { on "$1" ps -aq --no-trunc --filter status=created --filter "name=shop_$2"; }
running() { on "$home" ps -q --no-trunc --filter "name=shop_$1"; }
is_stopping() { in_volume 'test -e stopping'; }
runs_version() { [ "$(inside shop_web "wget -qO- $1/version" 2>&1)" = "$VERSION" ]; }
address_of() { inside "shop_$1" 'ip -o -4 address show dev eth0' | awk '{ sub("/.*", "", $4); print $4 }'; }
addresses() { echo "$(address_of db) $(address_of web)"; }

# Each task finds its own address under its name, and no two have written to the volume at a time.
check() {
    local name
    for name in db web; do
        await runs_version $name
        same "$(address_of $name)" "$(inside "shop_$name" "grep -w $name /etc/hosts" | cut -f1)"
    done
    [[ $(inside shop_db 'cat /data/log' | xargs) =~ ^first\ (start\ stop\ )*start$ ]]
}

# Leaves the database's old task stopping, and its successor prepared.
begin_update() {
    in_volume 'touch hold'
    VERSION=$((VERSION + 1))
    swarm up --detach
    await is_stopping
    prepared=$(created "$home" db)
    [ -n "$prepared" ]
}
end_update() {
    in_volume 'rm hold'
    check
    same "$prepared" "$(running db)"
}

drain() {
    swarm node update --availability active "node$((3 - home))"
    swarm node update --availability drain "$@" "node$home"
}

cat >db.sh <<'END'
stop() {
    touch /data/stopping
    while [ -e /data/hold ]; do sleep 0.1; done
    echo stop >>/data/log
    rm /data/stopping
    exit
}
trap stop TERM
[ -e /data/log ] || echo first >/data/log
echo start >>/data/log
echo "$VERSION" >/tmp/version
httpd -h /tmp
sleep 1d & wait
END
cat >compose.yaml <<'END'
x-server: &server
  image: localhost/busybox
  environment: {VERSION: "${VERSION}"}
  deploy: {update_config: {monitor: 1s}}
services:
  db:
    <<: *server
    command: sh /db.sh
    stop_grace_period: 10m
    volumes: ["rows:/data", "./db.sh:/db.sh:ro"]
    networks: {default: {ipv4_address: 172.28.0.5}}
  web:
    <<: *server
    command: sh -c 'echo $$VERSION >/tmp/version; exec httpd -f -h /tmp'
    stop_signal: SIGKILL
    container_name: front
    depends_on: [db]
networks:
  default: {ipam: {config: [{subnet: 172.28.0.0/24}]}}
volumes:
  rows:
END
init
join 2 worker
swarm node update --availability pause node1
swarm up
check
first=$(addresses)

echo "# an update keeps its prepared container through a restart of both daemons"
begin_update
restart 2
restart 1
end_update
same "$first" "$(addresses)"

echo "# a drain stops the web server before the database, and starts the container that it has prepared"
in_volume 'touch hold'
drain --detach
await is_stopping
same "" "$(running web)"
container=$(on 1 ps -aq --no-trunc --filter name=shop_web)
in_volume 'rm hold'
home=1
check
same "$container" "$(running web)"
same "$first" "$(addresses)"

swarm down
same "" "$(on 1 ps -q)$(on 2 ps -q)"
