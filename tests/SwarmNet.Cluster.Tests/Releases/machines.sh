#!/bin/bash
# Runs the README's commands on two booted machines, protects the site as the tutorial does, and then strikes the database's machine.
#   machines.sh RELEASE-FOLDER HUB
hosts=guests.sh
# shellcheck source=shop.sh
. "$(dirname "$0")/shop.sh"
floating=192.0.2.10 observer=node3

# Emulated managers stall and elect often, so each request that needs the leader is repeated.
sql() { on "node$victim" "swarm exec $(containers "$victim" shop_db) psql --username postgres -qAtc ${1@Q}"; }
containers() { on "node$1" "swarm ps -q --no-trunc -f name=^${2:-shop}" | sort; }
database_host() {
    on node3 "swarm service ps -f desired-state=running --format '{{.Node}} {{.CurrentState}}' shop_db" |
        sed -n 's/^node\(.\) Running.*/\1/p'
}
find_victim() { victim=$(database_host) && [ -n "$victim" ] && survivor=$((3 - victim)); }
database_runs_on() { [ "$(database_host)" = "$1" ]; }
has_no_database() { local found && found=$(containers "$1" shop_db) && [ -z "$found" ]; }
has_one_holder() { [ "$(for n in 1 2 3; do on node$n 'ip -o address'; done | grep -cF " $floating/")" = 1 ]; }
has_copy_after() { local copied && copied=$(copied_at node3) && [ "$(date -d "$copied" +%s)" -gt "$1" ]; }
boot_id() { on "node$1" 'cat /proc/sys/kernel/random/boot_id' 2>/dev/null; }
has_other_boot_than() { [[ $(boot_id "$1") =~ .+ && ${BASH_REMATCH[0]} != "$2" ]]; }
guard_tables() { on "node$1" 'nft list tables' | grep swarmnet | sort; }
has_guard_tables() { [ "$(guard_tables "$1")" = "$2" ]; }

write_record() {
    records=$((records + 1))
    sql "insert into records values ($records)"
}

write_copied_record() {
    write_record
    until_ok has_copy_after "$EPOCHSECONDS"
}

expect_whole_site() {
    until_ok is_ready
    for address in 192.0.2.11 192.0.2.12 $floating; do until_ok visit "$address" 2>/dev/null; done
    until_ok has_one_holder
    [ "$(serial $floating)" = "$certificate" ]
    until_ok find_victim
    [ "$(sql 'select count(*) from records')" = "$records" ]
}

dismiss_all_losses() {
    dismiss_losses node3
    says 1 'node node.: down' node3 'swarm why' >/dev/null && ! grep -q 'lost what was written' "$work/said"
}

expect_failover() {
    until_ok database_runs_on "$survivor"
    until_ok visit $floating 2>/dev/null
    until_ok says 1 'lost what was written' node3 'swarm why shop_db'
    until_ok dismiss_all_losses
}

follow_the_readme() {
    on node1 'uname -r; systemctl --version | head -1; crun --version | head -1; buildah --version; rsync --version | head -1'
    on node1 'aa-enabled; test -e /sys/fs/cgroup/cgroup.controllers'
    follow "$release/README.md" "Run a swarm"
    # An emulated database can need longer for a login than the sample waits.
    for address in 192.0.2.11 192.0.2.12; do wait_seconds=60 until_ok visit $address | grep '^Hello, 192.0.2.1\. '; done
    certificate=$(serial)
    says 0 swarmnet-default node1 \
        "swarm run --rm --security-opt no-new-privileges postgres:17 sh -ec 'cat /proc/self/attr/current; sleep 60 & kill \$!'"
}

# The lease must outlast the daemon's restart. Health checks are rare, because each keeps an emulated processor busy.
deploy_with_standby_copies() {
    login 1 'cat >release/compose.override.yaml' <<END
services:
  proxy: {deploy: &standby {x-volume-copy-every: 1m, x-volume-failover: 150s}}
  web: {healthcheck: &rare {interval: 1m, start_interval: 5s}}
  db: {deploy: *standby, healthcheck: *rare}
END
    on node1 'swarm up'
}

protect_the_site() {
    add_host 3
    trust_hub node3
    on node1 "
        swarm node add ssh://root@192.0.2.13
        swarm node update --availability drain node3
        swarm node promote node2 node3
        swarm update --wireguard"
    # An emulated daemon takes 16 s to restart, or a minute on a busy machine, and by default its tasks are replaced after 15 s.
    until_ok on node3 'swarm update --dispatcher-heartbeat 25s'
    until_ok on node3 'swarm info | grep -x " *WireGuard: on"'
    for n in 1 2; do on node$n 'ip -o link show type wireguard | grep -q swarm_wg'; done
    on node1 "swarm update --floating-address $floating"
    deploy_with_standby_copies
    until_ok find_victim
    sql 'create table records (number int)'
    records=0
    expect_whole_site
    until_ok on node3 'swarm doctor'
}

restart_the_firewall() {
    local before
    before=$(guard_tables "$victim")
    on "node$victim" 'systemctl restart nftables'
    wait_seconds=15 until_ok has_guard_tables "$victim" "$before"
    expect_whole_site
}

upgrade_the_package() {
    local package before daemon
    package=$(SWARMNET_PACKAGES=$work DPKG_DEB_COMPRESSOR_TYPE=none scripts/package.sh "$(cat artifacts/swarm/version).1")
    login "$victim" 'cat >/tmp/newer.deb' <"$package"
    write_record
    before=$(containers "$victim" shop_db)
    daemon=$(on "node$victim" 'systemctl show -P MainPID swarm')
    on "node$victim" 'DEBIAN_FRONTEND=noninteractive apt-get install -y -qq /tmp/newer.deb'
    [ "$(on "node$victim" 'systemctl show -P MainPID swarm')" != "$daemon" ]
    expect_whole_site
    [ "$(containers "$victim" shop_db)" = "$before" ]
}

reboot_in_good_order() {
    local before
    before=$(boot_id "$victim")
    write_record
    on "node$victim" 'systemd-run -q --on-active=2 --timer-property=AccuracySec=1s systemctl reboot'
    until_ok has_other_boot_than "$victim" "$before"
    until_ok has_booted "$victim"
    expect_whole_site
}

cut_the_power_and_delay_dhcp() {
    write_copied_record
    power_off "$victim"
    rm "$work/$victim.console"
    withhold_dhcp "$victim"
    power_on "$victim"
    expect_failover
    # systemd gives up waiting for the network and starts the daemon, which loads this module.
    until_ok grep -qa 'WireGuard .* loaded' "$work/$victim.console"
    resume_dhcp
    until_ok has_booted "$victim"
    has_no_database "$victim"
    expect_whole_site
}

pause_for_a_moment() {
    local before
    before=$(containers "$victim" shop_db)
    write_record
    monitor "$victim" stop
    sleep 8
    monitor "$victim" cont
    expect_whole_site
    [ "$(containers "$victim" shop_db)" = "$before" ]
}

# The machine's clocks stand still, so it resumes with its lease and its floating address, and with the wrong time.
pause_beyond_the_failover() {
    write_copied_record
    disconnect "$victim"
    monitor "$victim" stop
    expect_failover
    victim=$survivor write_record
    monitor "$victim" cont
    wait_seconds=60 until_ok has_no_database "$victim"
    expect_whole_site
}

steps=(
    follow_the_readme protect_the_site restart_the_firewall upgrade_the_package reboot_in_good_order cut_the_power_and_delay_dhcp
    pause_for_a_moment pause_beyond_the_failover
)
for step in "${steps[@]}"; do
    echo "# ${step//_/ }, at $SECONDS s"
    "$step"
done
echo "all held"
