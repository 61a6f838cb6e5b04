#!/usr/bin/env bash
# systemd-bed.sh - run a command as root on a host that systemd runs: a test bed for packages and units.
#
#   systemd-bed.sh [--timeout SECS] [--disk FOLDER] -- COMMAND [ARG...]      (default: 300 seconds; exit code 124)
#
# The host is made of namespaces. Its root file system is this machine's own, with what is written kept in memory: programs can be installed and removed, and
# nothing of it stays. It has a network of its own without a way out, and D-Bus. The current directory is kept; stdin is /dev/null; stdout and stderr come
# together. With --disk, what is written is kept in that folder of a tmpfs, from which the host can boot again.
# The exit code is the command's; 125 means that systemd did not get as far as the command. Packages needed: systemd dbus util-linux.
set -u
limit=300 disk=
while [ $# -gt 0 ]; do case "$1" in
  --timeout) limit=$2; shift 2;;
  --disk) disk=$2; shift 2;;
  -h|--help) sed -n '2,/^set -u/p' "$0" | sed '$d;s/^# \{0,1\}//'; exit 0;;
  --) shift; break;; *) echo "systemd-bed: unknown option $1" >&2; exit 2;;
esac; done
[ $# -gt 0 ] || { echo "systemd-bed: no command" >&2; exit 2; }
[ "$(id -u)" = 0 ] || { echo "systemd-bed: needs root" >&2; exit 125; }
[ -x /lib/systemd/systemd ] && command -v dbus-daemon >/dev/null || { echo "systemd-bed: packages systemd and dbus are missing" >&2; exit 125; }

# Groups of its own in every hierarchy: what systemd does with its root happens in them.
bed=swarmnet-bed-$$ work=$(mktemp -d) groups=()
for hierarchy in /sys/fs/cgroup /sys/fs/cgroup/*/; do
  [ -e "$hierarchy/cgroup.procs" ] && groups+=("${hierarchy%/}/$bed")
done
clean() {
  local group try
  for group in "${groups[@]}"; do
    for try in 1 2 3 4 5; do
      find "$group" -depth -type d -exec rmdir {} + 2>/dev/null
      [ -d "$group" ] || break
      find "$group" -name cgroup.procs -exec cat {} + 2>/dev/null | sort -u | xargs -r kill -9 2>/dev/null
      find "$group" -name freezer.state -exec sh -c 'echo THAWED >"$1"' sh {} \; 2>/dev/null
      sleep 0.2
    done
  done
  rm -rf "$work"
}
trap clean EXIT
trap 'exit 130' INT TERM HUP
# In version 2 a group gets what the one above hands down.
[ ! -e /sys/fs/cgroup/cgroup.controllers ] || for controller in $(cat /sys/fs/cgroup/cgroup.controllers); do echo "+$controller" >/sys/fs/cgroup/cgroup.subtree_control; done
for group in "${groups[@]}"; do
  mkdir "$group" || exit 125
  # A cpuset of version 1 takes nobody before it has processors and memory.
  [ ! -e "$group/cpuset.cpus" ] || [ -e "$group/cgroup.controllers" ] || { cat "$group/../cpuset.cpus" >"$group/cpuset.cpus"; cat "$group/../cpuset.mems" >"$group/cpuset.mems"; }
done

mkdir "$work/memory" "$work/bed"
[ -z "$disk" ] || ln -s "$disk" "$work/disk"
{ echo "#!/bin/bash"; export -p; echo "cd $(printf %q "$PWD") || exit 125"; printf "exec"; printf " %q" "$@"; echo; } >"$work/bed/command"
chmod +x "$work/bed/command"
cat >"$work/bed/bed.target" <<'END'
[Unit]
Requires=basic.target dbus.socket
After=basic.target dbus.socket
Wants=bed.service
END
cat >"$work/bed/bed.service" <<'END'
[Unit]
After=basic.target dbus.socket
SuccessAction=exit
FailureAction=exit
[Service]
Type=oneshot
ExecStart=/bed/command
StandardOutput=append:/bed/output
StandardError=inherit
END

# shellcheck disable=SC2016 # expanded by the inner shell, which becomes the host's first process
inside='
set -e
work=$1
if [ -e "$work/disk" ]; then
  mount --bind "$work/disk" "$work/memory"
  mount -o remount,bind,dev,suid,exec "$work/memory"
else
  mount -t tmpfs tmpfs "$work/memory"
fi
cd "$work/memory"
new=
if [ ! -d upper ]; then
  new=1
  mkdir upper work root state
  # Hidden, then made anew: what this machine has mounted there is of no use, and some file systems refuse a mount on it.
  for folder in proc sys dev run; do mknod upper/$folder c 0 0; done
fi
mount -t overlay overlay -o "lowerdir=/,upperdir=upper,workdir=work" root
cd root
mkdir -p proc sys dev run
mount -t proc proc proc
mount -t sysfs sysfs sys
mount -t tmpfs -o mode=755 tmpfs dev
mkdir dev/pts dev/shm dev/net
for device in null zero full random urandom tty kmsg net/tun; do
  [ ! -e /dev/$device ] || { touch dev/$device; mount --bind /dev/$device dev/$device; }
done
mount -t devpts -o newinstance,ptmxmode=0666,mode=620 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
mkdir -p bed var/lib/swarmnet
mount -t tmpfs tmpfs run
# Overlays, such as those of containers, cannot be made on an overlay.
mount --bind ../state var/lib/swarmnet
mount --bind "$work/bed" bed
# The hierarchies of this machine, each from the group that was made in it.
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  mount -t cgroup2 cgroup2 sys/fs/cgroup
else
  mount -t tmpfs tmpfs sys/fs/cgroup
  for hierarchy in /sys/fs/cgroup/*/; do
    name=$(basename "$hierarchy")
    mkdir "sys/fs/cgroup/$name"
    case $name in
      unified) mount -t cgroup2 cgroup2 sys/fs/cgroup/unified ;;
      systemd) mount -t cgroup -o none,name=systemd cgroup sys/fs/cgroup/systemd ;;
      *) mount -t cgroup -o "$name" cgroup "sys/fs/cgroup/$name" ;;
    esac
  done
fi
: >etc/machine-id
: >etc/fstab
# Nothing of what this machine starts by itself.
[ -z "$new" ] || find etc/systemd/system -mindepth 1 -delete
rm -f usr/sbin/policy-rc.d # packages may start their services
rm -f var/lib/man-db/auto-update # otherwise each installation indexes all manual pages again
# Nor what would change the kernel for everybody.
ln -sf /dev/null etc/systemd/system/systemd-sysctl.service
ln -sf /dev/null etc/systemd/system/systemd-modules-load.service
ln -sf /dev/null etc/systemd/system/systemd-remount-fs.service
ln -sf /dev/null etc/tmpfiles.d/tmp.conf # it would empty /tmp
cp bed/bed.target bed/bed.service etc/systemd/system/
# Not only chroot: who enters the host by its namespaces gets the same root.
mkdir -p machine
pivot_root . machine
umount -l /machine
exec env -i container=bed /lib/systemd/systemd --unit=bed.target --log-target=console --show-status=false >/bed/systemd 2>&1
'
: >"$work/bed/output"
# The first process enters the groups alone: in version 2 those with processes hand nothing down.
# shellcheck disable=SC2016
enter='inside=$1 work=$2; shift 2; for group; do echo 0 >"$group/cgroup.procs" || exit 125; done; exec unshare --cgroup bash -c "$inside" bed "$work"'
timeout -k 5 "$limit" unshare --mount --uts --ipc --net --pid --fork --kill-child bash -c "$enter" bed "$inside" "$work" "${groups[@]}" </dev/null
code=$?
cat "$work/bed/output"
[ $code != 124 ] && [ -s "$work/bed/output" -o $code = 0 ] || { echo "systemd-bed: ended with $code; systemd said:"; cat "$work/bed/systemd"; } >&2
exit $code
