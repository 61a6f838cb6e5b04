#!/bin/bash
# unprivileged.sh SWARM: runs in tests/tools/systemd-bed.sh. The daemon's root is that of a user namespace with delegated cgroups, as in
# an unprivileged LXC container with nesting.
set -eu
[ -e /bed/command ] || { echo "unprivileged.sh changes the system: run it in systemd-bed.sh" >&2; exit 2; }
if [ "$1" != --inside ]; then
    # Neither this script nor the program need be readable for other users where they are.
    mkdir /opt/swarm /opt/test
    cp "$0" /opt/test/
    if [ -e "$1.dll" ]; then cp -r "$(dirname "$1")/." /opt/swarm/; else cp "$1" /opt/swarm/swarm; fi
    chmod -R a+rX /opt/swarm /opt/test
    hierarchies=$(findmnt -rn -t cgroup,cgroup2 -o TARGET)
    for group in $hierarchies; do
        mkdir "$group/ct"
        [ "${group##*/}" != cpuset ] || for file in cpus mems; do cat "$group/cpuset.$file" >"$group/ct/cpuset.$file"; done
        chown -R 100000:100000 "$group/ct"
        echo $$ >"$group/ct/cgroup.procs"
    done
    cd /
    mkfifo -m 666 /run/entered /run/mapped
    unshare --user --keep-caps sh -c 'echo >/run/entered; read -r _ </run/mapped; exec "$@"' sh setpriv --reuid 0 --regid 0 --clear-groups \
        unshare -mnpfuiC --kill-child --mount-proc /opt/test/unprivileged.sh --inside "$hierarchies" &
    read -r _ </run/entered
    for map in uid_map gid_map; do echo "0 100000 65536" >/proc/$!/$map; done
    echo >/run/mapped
    wait $!
    exit
fi

trap 'echo "FAILED at: $BASH_COMMAND"; swarm service ps --no-trunc web; cut -c -400 /run/*.log | tail -n 40' ERR
until_ok() { local end=$((SECONDS + 90)); until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 0.5; done; }
export HOME=/run PATH=/opt/swarm:$PATH
for folder in /run /tmp /var/lib/swarmnet; do mount -t tmpfs tmpfs $folder; done
mount -t sysfs sysfs /sys
[ "$2" = /sys/fs/cgroup ] || mount -t tmpfs tmpfs /sys/fs/cgroup
for group in $2; do
    mkdir -p "$group"
    case ${group##*/} in
        cgroup | unified) mount -t cgroup2 cgroup2 "$group" ;;
        systemd) ;;
        *) mount -t cgroup -o "${group##*/}" cgroup "$group" ;;
    esac
done
if [ "$2" = /sys/fs/cgroup ]; then
    # In version 2 a group with processes hands no controllers down.
    mkdir /sys/fs/cgroup/init
    echo 0 >/sys/fs/cgroup/init/cgroup.procs
fi

ip link set lo up
ip netns add outside
ip link add eth0 type veth peer name eth0 netns outside
ip addr add 192.0.2.11/24 dev eth0
ip link set eth0 up
outside() { nsenter --net=/run/netns/outside "$@"; }
outside ip addr add 192.0.2.100/24 dev eth0
outside ip link set eth0 up
outside busybox httpd -p 80 -h /etc

swarm daemon >/run/daemon.log 2>&1 &
until_ok [ -S /run/swarmnet/swarm.sock ]
swarm init --advertise-addr 192.0.2.11 >/dev/null
tar c -C / bin/busybox etc/passwd | swarm import - web >/dev/null
swarm network create -d overlay demo >/dev/null
swarm service create -d --no-resolve-image --name web --network demo -p mode=host,published=8080,target=80 \
    web /bin/busybox httpd -f -h /etc >/dev/null
echo "# a published port answers"
until_ok outside curl -sf -m 2 -o /dev/null http://192.0.2.11:8080/passwd
echo "# a task reaches a VIP by name, and the outside"
for host in web 192.0.2.100; do until_ok swarm exec "$(swarm ps -q)" /bin/busybox wget -q -O /dev/null "http://$host/passwd"; done
echo "# the routing mesh works, or doctor says that this kernel forbids it"
swarm service create -d --no-resolve-image --name mesh -p 8081:80 web /bin/busybox httpd -f -h /etc >/dev/null
swarm doctor >/run/doctor.log || true
grep -q '^1 node' /run/doctor.log
grep -q 'routing mesh does not work' /run/doctor.log || until_ok outside curl -sf -m 2 -o /dev/null http://192.0.2.11:8081/passwd
echo "all held"
