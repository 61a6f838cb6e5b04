#!/bin/bash
# A host whose first process is systemd, in namespaces and cgroups of its own. It has only the units of containerd, Docker and SwarmNet.
# Its /etc and /var/lib are in DIR, and outlive a reboot. DIR's name is the host's: at most 15 characters, and unique on the machine.
#
#   systemd-host.sh install DIR SWARM DOCKER UNITS  give it this program as the daemon, and the Docker that is installed below the folder
#                                                   DOCKER, whose units go to "vendor" or to "etc", where they cannot be masked
#   systemd-host.sh boot DIR NETNS ADDRESS          start it, on the bridge "lan" of that network namespace
#   systemd-host.sh run  DIR SCRIPT                 run a script on it
#   systemd-host.sh halt DIR                        kill all its processes
set -eu
dir=$2 name=$(basename "$2")
hierarchies() { awk '$3 ~ /^cgroup2?$/ { print $2, $3, $4 }' /proc/self/mounts; }

install_units() {
  local units=$dir/etc/systemd/system docker=${2%/} target shipped
  mkdir -p "$dir"/{lib,work,vendor,empty,bin} "$units/multi-user.target.wants" "$dir/etc/docker"
  ln -s "$1" "$dir/bin/swarm"
  echo "$name" >"$dir/etc/hostname"
  mkdir "$units/service.d"
  printf '[Service]\nStandardOutput=append:%s/%%N.log\n' "$dir" >"$units/service.d/log.conf"
  for target in sysinit basic sockets network network-online local-fs shutdown multi-user; do
    printf '[Unit]\nDefaultDependencies=no\nAllowIsolate=yes\n' >"$dir/vendor/$target.target"
  done
  shipped=$docker/lib/systemd/system
  [ -d "$shipped" ] || shipped=$docker/usr/lib/systemd/system
  for target in containerd.service docker.service docker.socket; do
    sed "s|^ExecStart=/usr|ExecStart=$docker/usr|; /^\[Service\]/a Environment=PATH=$docker/usr/sbin:$docker/usr/bin:/usr/sbin:/usr/bin" \
      "$shipped/$target" >"$dir/vendor/$target"
  done
  [ "$3" = vendor ] || mv "$dir"/vendor/docker.{service,socket} "$units"
  sed "s|/usr/bin/swarm|$1|; /^\[Service\]/a Environment=DOTNET_ROOT=${DOTNET_ROOT:-}" \
    "$(dirname "$0")/../../../packaging/swarm.service" >"$dir/vendor/swarm.service"
  printf '[Unit]\nWants=docker.service\nAfter=docker.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n' \
    >"$units/wants-docker.service"
  ln -s ../wants-docker.service /lib/systemd/system/swarm.service "$units/multi-user.target.wants"
}

init() {
  local mounts path type options
  mounts=$(hierarchies)
  mount --make-rprivate /
  ip link set lo up
  ip -n "$1" link del "$name" 2>/dev/null || true # The kernel removes the link of the last boot in its own time.
  ip link add eth0 type veth peer name "$name" netns "$1"
  ip -n "$1" link set "$name" master lan up
  ip address add "$2/24" dev eth0
  ip link set eth0 up
  ip route add unreachable default
  umount -l /sys
  mount -t sysfs sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while read -r path type options; do
    mkdir -p "$path"
    mount -t "$type" -o "$options" cgroup "$path"
  done <<<"$mounts"
  mount -t proc proc /proc
  mount -t tmpfs tmpfs /run
  mount -t overlay -o "lowerdir=/etc,upperdir=$dir/etc,workdir=$dir/work" overlay /etc
  mount --bind "$dir/etc/systemd/system" /etc/systemd/system
  mount --bind "$dir/etc/docker" /etc/docker
  mount --bind "$dir/vendor" /lib/systemd/system
  mount --bind "$dir/empty" /lib/systemd/system-generators
  mount --bind "$dir/lib" /var/lib
  [ ! -e /dev/console ] || mount --bind "$dir/console.log" /dev/console
  exec env -i container=other /lib/systemd/systemd --unit=multi-user.target --default-standard-output=inherit
}

case $1 in
install) install_units "$3" "$4" "$5";;
boot)
  (
    while read -r path _; do
      mkdir -p "$path/$name"
      for file in cpuset.cpus cpuset.mems; do
        [ ! -e "$path/$file" ] || cat "$path/$file" >"$path/$name/$file"
      done
      echo $BASHPID >"$path/$name/cgroup.procs"
    done <<<"$(hierarchies)"
    exec setsid unshare --mount --uts --ipc --net --pid --cgroup --fork --kill-child "$0" init "$dir" "$3" "$4"
  ) >>"$dir/console.log" 2>&1 </dev/null &
  echo $! >"$dir/pid"
  for _ in $(seq 600); do
    "$0" run "$dir" 'grep -qx systemd /proc/1/comm && systemctl -q is-active wants-docker && systemctl -q is-active swarm' \
      2>>"$dir/boot.log" && exit
    kill -0 $! || break
    sleep 0.2
  done
  cat "$dir/console.log" >&2
  exit 1;;
init) init "$3" "$4";;
run)
  first=$(pgrep -P "$(cat "$dir/pid")")
  exec nsenter -t "$first" -m -u -i -n -p env -u DOCKER_HOST HOME=/run PATH="$dir/bin:$PATH" bash -ec "$3";;
halt)
  if [ -s "$dir/pid" ] && first=$(pgrep -P "$(cat "$dir/pid")"); then
    kill -KILL "$first"
    while kill -0 "$first" 2>/dev/null; do sleep 0.05; done
  fi
  rm -f "$dir/pid"
  hierarchies | while read -r path _; do
    for _ in $(seq 100); do
      { [ ! -d "$path/$name" ] || find "$path/$name" -depth -type d -exec rmdir {} + 2>/dev/null; } && break
      sleep 0.05
    done
  done;;
esac
