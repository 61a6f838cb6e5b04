#!/bin/sh
# The command of each compared container: what a process sees, as lines of KEY=VALUE. Arguments are one more command to run.
say() { key=$1; shift; echo "$key=$("$@" 2>&1 | tr '\n\t' '; ')"; }
say id id
say cwd pwd
say umask umask
say hostname hostname
say domain cat /proc/sys/kernel/domainname
say oom cat /proc/self/oom_score_adj
say limits grep -E 'open files|core file' /proc/self/limits
say stdin stat -Lc %F /proc/$$/fd/0
say dev ls /dev
say root ls -A /
say mtab readlink /etc/mtab
say links ls /sys/class/net
say first cat /proc/1/comm
say cgroup grep -E '^0::|:pids:' /proc/self/cgroup
say sysctls cat /proc/sys/net/ipv4/ip_unprivileged_port_start /proc/sys/net/ipv4/ping_group_range /proc/sys/net/core/somaxconn
say hosts sed -E 's/^172[.0-9]+/ADDRESS/' /etc/hosts
say resolver grep -E '^(search|options)' /etc/resolv.conf
for file in /etc/hosts /etc/hostname /etc/resolv.conf /dev/shm /tmp; do say "mode.$file" stat -c '%a %u' "$file"; done
env | sed 's/^/env./'
sed -nE 's/^(Cap...|NoNewPrivs|Seccomp):\s*/status.\1=/p' /proc/self/status
awk '{ for (i = 7; $i != "-"; i++); size = match($NF, /size=[0-9]+k/) && $(i + 1) == "tmpfs" ? " " substr($NF, RSTART, RLENGTH) : ""
  sub(/,(rel|no)atime/, "", $6); print "mount." $5 "=" $(i + 1) " " $6 size (i > 7 ? " " substr($7, 1, 6) : "") }' /proc/self/mountinfo
echo "reopened=yes" >/dev/stdout
[ -t 0 ] && say terminal stty size
[ $# = 0 ] || say more sh -c "$*"
echo "end="
exec sleep 600
