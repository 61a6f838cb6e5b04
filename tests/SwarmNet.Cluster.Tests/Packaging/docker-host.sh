#!/bin/bash
# A host that has only the two packages, used through a real sshd. It runs in tests/tools/systemd-bed.sh:
#   docker-host.sh ssh|ansible PACKAGE DOCKER-PACKAGE
set -Eeuo pipefail
tool=$1 package=$(realpath "$2") docker_package=$(realpath "$3")
here=$(dirname "$(realpath "$0")") unpacked=$PWD/artifacts/unpacked
trap 'echo "FAILED at line $LINENO: $BASH_COMMAND"; journalctl -u swarm --no-pager | tail -n 20; tail /run/sshd.log' ERR
trap 'systemctl kill -s KILL "swarmnet-*.scope" || true' EXIT # else the host waits for them to end
until_ok() { local end=$((SECONDS + 120)); until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 0.5; done; }
same() { [ "$1" = "$2" ] || { printf 'got:\n%s\nexpected:\n%s\n' "$1" "$2" >&2; return 1; }; }
export HOME=/root
unset DOCKER_HOST DOCKER_CONTEXT DOCKER_CONFIG SWARM_HOST

ip link add eth0 type veth peer name other
ip addr add 192.0.2.11/24 dev eth0
for link in eth0 other lo; do ip link set $link up; done

echo "# the packages replace Docker's"
install -D "$(command -v docker)" /opt/stock/docker
rm -rf /usr/local/bin/docker ~/.docker
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$package" "$docker_package" >/dev/null
hash -r
same "$(dpkg -S "$(command -v docker)")" "swarmnet-docker: /usr/bin/docker"
same "$(readlink /var/run/docker.sock)" swarmnet/swarm.sock
scripts/busybox-rootfs.sh /run/busybox.tar
docker import /run/busybox.tar busybox:test
docker swarm init --advertise-addr 192.0.2.11 | grep 'docker swarm join --token'

echo "# sshd"
useradd --create-home --password '*' --groups swarmnet deploy
getent passwd sshd >/dev/null || useradd --system sshd
usermod --password '*' root
rm -rf ~/.ssh
mkdir -p /run/sshd ~/.ssh
ssh-keygen -q -t ed25519 -N '' -f /run/host-key
ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
install -m 644 ~/.ssh/id_ed25519.pub /run/authorized_keys
echo "* $(cat /run/host-key.pub)" >~/.ssh/known_hosts
cp -r "$unpacked/sshd/usr/lib/openssh" /usr/lib/
"$unpacked/sshd/run" "$unpacked/sshd/usr/sbin/sshd" -f /dev/null -h /run/host-key -E /run/sshd.log \
    -o ListenAddress=192.0.2.11:2222 -o AuthorizedKeysFile=/run/authorized_keys -o StrictModes=no
until_ok ssh -p 2222 deploy@192.0.2.11 true
remote=ssh://deploy@192.0.2.11:2222

use_over_ssh() { # use_over_ssh CLIENT
    local client=("$1" -H "$remote")
    echo "# $("$1" --version) over SSH"
    "${client[@]}" version --format '{{.Server.Platform.Name}}' | grep SwarmNet
    "${client[@]}" run -d --name box --stop-signal KILL busybox:test sleep 1000

    # The end of input, binary data, standard error and the exit code all pass through.
    head -c 3000000 /dev/urandom >/run/random
    "${client[@]}" exec -i box sha256sum </run/random | grep -x "$(sha256sum </run/random)"
    same "$("${client[@]}" run --rm busybox:test sh -c 'echo oops >&2; exit 3' 2>&1 >/dev/null || echo $?)" $'oops\n3'
    "${client[@]}" cp /run/random box:/tmp/
    "${client[@]}" cp box:/tmp/random - | tar xO | cmp - /run/random
    "${client[@]}" save busybox:test | "${client[@]}" load | grep busybox:test
    "${client[@]}" stack deploy --detach=false --resolve-image never -c /run/stack.yml shop >/dev/null
    same "$("${client[@]}" service ls --format '{{.Name}} {{.Replicas}}')" "shop_web 1/1"
    "${client[@]}" service logs shop_web | grep started
    "${client[@]}" stack rm --detach=false shop
    "${client[@]}" rm -f box
    until_ok no_sessions
    until_ok no_network shop_default
}
no_sessions() { ! pgrep -u deploy >/dev/null; }
no_network() { ! docker network inspect "$1" >/dev/null 2>&1; }

cat >/run/stack.yml <<'END'
version: "3.8"
services:
  web:
    image: busybox:test
    command: [sh, -c, "echo started; exec sleep 1000"]
    stop_grace_period: 1s
END

if [ "$tool" = ssh ]; then
    use_over_ssh /opt/stock/docker
    use_over_ssh swarm

    echo "# each client uses the other's contexts"
    /opt/stock/docker context create theirs --description "by Docker" --docker "host=$remote"
    docker context create ours --docker "host=$remote/run/swarmnet/swarm.sock"
    docker context export ours - | /opt/stock/docker context import ours-copied -
    /opt/stock/docker context export theirs - | docker context import theirs-copied -
    docker context use theirs-copied
    same "$(docker context ls)" "$(/opt/stock/docker context ls)"
    same "$(docker context inspect default ours theirs)" "$(/opt/stock/docker context inspect default ours theirs)"
    same "$(docker node ls -q)" "$(/opt/stock/docker --context ours node ls -q)"
    docker context use default

    echo "# a failure of ssh or of the remote side is reported once, with its cause"
    same "$({ swarm -H ssh://192.0.2.11:2223 ps 2>&1 || true; } | grep -c 'Connection refused')" 1
    same "$({ swarm -H "$remote/run/none.sock" ps 2>&1 || true; } | grep -c 'none.sock. Is the daemon running')" 1

    echo "# Docker's meanings, and system prune"
    docker run -d --name box --stop-signal KILL -v /data busybox:test sleep 1000
    docker update --memory 64m --memory-swap 64m box
    same "$(docker inspect -f '{{.HostConfig.Memory}}' box)" $((64 << 20))
    docker top box | grep 'sleep 1000'
    docker stop box
    docker network create unused
    docker system prune --force --volumes
    same "$(docker ps -aq -f name=^box)$(docker volume ls -q)$(docker network ls -q -f name=^unused)" ""

    echo "# without the optional package, swarm still works over SSH"
    dpkg --purge swarmnet-docker
    [ ! -e /usr/bin/docker ]
    swarm -H "$remote" node ls | grep Leader
else
    libraries=$unpacked/ansible/usr/lib/python3/dist-packages
    play() {
        PYTHONPATH=$libraries LC_ALL=C.UTF-8 ANSIBLE_PIPELINING=1 "$unpacked/ansible/run" ansible-playbook -i 192.0.2.11, -u root \
            -e "ansible_port=2222 ansible_python_interpreter=/usr/bin/python3 libraries=$libraries" "$here/docker-host.yml" 2>&1 | tee "$1"
    }
    objects() { docker ps -q --no-trunc | sort; docker service ls -q | xargs docker service inspect -f '{{.ID}} {{json .Spec}}'; }
    converged() { [ "$(docker service ls --format '{{.Name}} {{.Replicas}}')" = $'api 2/2\nshop_web 1/1' ]; }
    play /run/first
    grep -E 'changed=8 .*failed=0' /run/first
    until_ok converged
    same "$(curl -sS --retry 30 --retry-all-errors --retry-delay 1 http://192.0.2.11:8081/password)" hunter2
    before=$(objects)
    play /run/second
    grep -E 'changed=0 .*failed=0' /run/second
    same "$(objects)" "$before"
fi
echo "all held"
