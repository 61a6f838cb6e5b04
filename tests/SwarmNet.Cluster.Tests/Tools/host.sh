#!/bin/bash
# Sets up a host with only our packages and a busybox image, then runs a script there in an empty folder:
# host.sh PACKAGE BUSYBOX-TAR SCRIPT [ARG...]. For tests/tools/systemd-bed.sh.
set -eu
package=$(realpath "$1") image=$2 script=$3
shift 3
trap 'echo "FAILED at: $BASH_COMMAND"; journalctl -u swarm --no-pager | tail -n 40' ERR
until_ok() { local end=$((SECONDS + 120)); until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 0.2; done; }
# fails TEXT COMMAND...: the command must fail and say the text.
fails() { local said; if said=$("${@:2}" 2>&1); then return 1; fi; grep -F -- "$1" <<<"$said" || { echo "$said"; return 1; }; }
ip link add eth0 type veth peer name other
ip addr add 192.0.2.11/24 dev eth0
ip link set eth0 up; ip link set other up; ip link set lo up
dpkg --remove --force-depends docker.io >/dev/null
rm -rf /usr/local/bin/docker /var/lib/docker ~/.docker
dpkg -i "$package" "$(dirname "$package")/swarmnet-docker_$(dpkg-deb -f "$package" Version)_all.deb" >/dev/null
docker import --change 'CMD ["sh"]' "$image" busybox:latest
cd "$(mktemp -d)"
# shellcheck source=/dev/null
. "$script"
echo "all held"
