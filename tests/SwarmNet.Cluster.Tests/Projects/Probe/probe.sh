#!/bin/sh
# What a program in a container can see, as lines of KEY=VALUE.
#   probe                    as the container's command: its process and files. Then it tells each client its address.
#   probe network NAME...    once all containers run: its network, and its neighbours by these names
say() { key=$1; shift; echo "$key=$("$@" 2>&1 | tr '\n\t' '; ' | tr -s ' ' | sed 's/;$//')"; }
addresses() { timeout 2 nslookup -type="$1" "$2" 2>&1 | sed -nE '1,2d; s/^Address: *//p' | sort; }
link_addresses() { ip -o address show dev "$1" scope global | awk '{ sub("/.*", "", $4); print $4 }'; }
first_of() { for file in "$@"; do [ ! -e "$file" ] || { cat "$file"; return; }; done; }
cgroup() { say "cgroup.$1" first_of "/sys/fs/cgroup/$1" "/sys/fs/cgroup/${1%%.*}/${2:-$1}"; }

network() {
    for link in /sys/class/net/*; do
        [ "${link##*/}" = lo ] || [ -z "$(link_addresses "${link##*/}")" ] || say "link.${link##*/}" link_addresses "${link##*/}"
    done
    say mtu first_of /sys/class/net/eth0/mtu
    say route sh -c 'ip route | sed -nE "s/^default .*dev (\w+).*/\1/p"'
    say self timeout 2 hostname -i
    say fqdn timeout 2 hostname -f
    say outside addresses a intranet.example
    for name in "$@"; do
        found=$(addresses a "$name")
        [ -n "$found" ] || continue
        say "lookup.$name" echo "$found"
        say "lookup6.$name" addresses aaaa "$name"
        seen=$(timeout 2 wget -Y off -qO- "http://$name:7777/cgi-bin/source" 2>&1) || continue
        echo "source.$name=$seen"
    done
    for own in $(hostname -i 2>&1 | grep -oE '^[0-9.]+'); do
        say reverse sh -c "timeout 2 nslookup $own | sed -n 's/.*name = //p'"
    done
}

process() {
    say id id
    say cwd pwd
    say umask umask
    say arguments echo "$@"
    say hostname hostname
    say domain cat /proc/sys/kernel/domainname
    say oom cat /proc/self/oom_score_adj
    say stdin stat -Lc %F /proc/$$/fd/0
    for device in /dev/*; do say "device.${device##*/}" stat -c '%F %a' "$device"; done
    say first cat /proc/1/comm
    awk '!/^(#|f[ef]00::)/ { for (i = 2; i <= NF; i++) names[$i] = names[$i] (names[$i] ? ";" : "") $1 }
        END { for (name in names) print "hosts." name "=" names[name] }' /etc/hosts
    say resolver grep -E '^(nameserver|search|options)' /etc/resolv.conf
    for name in ipv4/ip_forward ipv4/ip_unprivileged_port_start ipv4/ping_group_range ipv4/conf/all/src_valid_mark \
        ipv4/conf/all/rp_filter ipv4/tcp_keepalive_time core/somaxconn ipv6/conf/all/forwarding ipv6/conf/lo/disable_ipv6; do
        say "sysctl.$name" cat "/proc/sys/net/$name"
    done
    cgroup memory.max memory.limit_in_bytes
    cgroup memory.low memory.soft_limit_in_bytes
    cgroup memory.swap.max memory.memsw.limit_in_bytes
    cgroup cpu.max cpu.cfs_quota_us
    cgroup cpu.weight cpu.shares
    cgroup cpuset.cpus
    cgroup pids.max
    env | sed 's/^/env./'
    sed -nE 's/^Max ([a-z]+( [a-z]+)*) +(\w+) +(\w+).*/limit.\1=\3 \4/p' /proc/self/limits
    sed -nE 's/^(Cap...|NoNewPrivs):\s*/status.\1=/p' /proc/self/status
    awk '$5 !~ "^/(proc|sys)/" { for (i = 7; $i != "-"; i++); gsub(/,(rel|no)atime/, "", $6)
        print $5, $6, ($(i + 1) == "tmpfs" && match($NF, /size=[0-9]+k/) ? substr($NF, RSTART, RLENGTH) : "") }' /proc/self/mountinfo |
        while read -r target options; do say "mount.$target" stat -c "%F %a %u:%g $options" "$target"; done
}

if [ "${1:-}" = network ]; then
    shift
    network "$@"
    exit 0
fi
trap exit TERM
httpd -p 7777 -h /.probe >/dev/null 2>&1
process "$@"
echo end=
sleep 1d &
wait
