#!/bin/bash
# `swarm node add` and install.sh on two hosts: node-add.sh RELEASE-FOLDER
# shellcheck source=hosts.sh
. "$(dirname "$0")/hosts.sh"
release=$1
start_hosts "$release"
add='swarm node add ssh://root@192.0.2.12'
nodes() { on node1 'swarm node ls -q' | wc -l; }
block() { on "$1" "nft 'add table inet fault; add chain inet fault $2 { type filter hook $2 priority 0; }; add rule inet fault $2 $3'"; }
unblock() { on "$1" 'nft delete table inet fault'; }

echo "# install.sh refuses a damaged file, and installs the tarball from a URL"
serve busybox httpd -f -p 192.0.2.1:8000 -h "$release"
says 1 'does not match SHA256SUMS' node1 'cp -r . ../bad; echo >>../bad/swarmnet_*_amd64.tar.gz; sh ../bad/install.sh --tarball'
says 1 'cannot get http' node1 'sh install.sh --tarball http://192.0.2.1:8000/none'
on node1 '[ ! -e /usr/local/bin/swarm ]'
says 0 'installed and running' node1 'curl -fsS http://192.0.2.1:8000/install.sh | sh -s -- --tarball http://192.0.2.1:8000'
daemon=$(on node1 'systemctl is-enabled -q swarm; systemctl show -P MainPID swarm')
says 0 'installed and running' node1 'sh install.sh'
[ "$(on node1 'systemctl show -P MainPID swarm')" = "$daemon" ]
says 1 'is newer than 0.0.1' node1 'sed "s/^version=.*/version=0.0.1/" install.sh | sh'
says 0 'This host is in no swarm' node1 'swarm doctor'
says 1 'Use "swarm init"' node1 "$add"
on node1 'swarm init --advertise-addr 192.0.2.11' >/dev/null

echo "# nothing is installed without a login, root or the release"
says 1 'ssh to 192.0.2.12 failed' node1 "$add:2222"
on node2 "useradd --create-home --password '*' admin; cp -a $unpacked/sudo/usr/. /usr/; chmod u+s /usr/bin/sudo
    for file in sudo sudo-i; do printf '%s required pam_permit.so\\n' auth account session >/etc/pam.d/\$file; done
    echo 'root ALL=(ALL) ALL' >/etc/sudoers"
says 1 'cannot run commands as root' node1 'swarm node add ssh://admin@192.0.2.12'
says 1 'has no install.sh' node1 "$add --from /etc"
on node2 '[ ! -e /usr/bin/swarm ]'

echo "# a host whose gossip port is taken gets the package, and does not join"
on node2 "echo 'admin ALL=(ALL) NOPASSWD: ALL' >>/etc/sudoers; systemd-run -q -u squatter busybox httpd -f -p 7946"
says 1 'another program uses 7946/tcp' node1 'swarm node add ssh://admin@192.0.2.12'
on node2 'dpkg -s swarmnet >/dev/null; systemctl stop squatter'

echo "# a join that does not reach the manager leaves neither a node nor a token"
block node1 input 'ip saddr 192.0.2.12 tcp dport 2377 drop'
says 1 'can reach 192.0.2.11:2377' node1 "$add"
says 0 '^inactive$' node2 "swarm info --format '{{.Swarm.LocalNodeState}}'"
[ "$(nodes)" = 1 ]
[ -z "$(on node1 'swarm invitation ls -q')" ]
unblock node1

echo "# a closed port is named in either direction"
block node2 input 'udp dport 4789 drop'
says 1 '4789/udp. get from node1 to node2' node1 "$add"
unblock node2
block node1 input 'udp dport 4789 drop'
says 1 '4789/udp. get from node2 to node1' node1 "$add"
unblock node1

echo "# a repeated run changes nothing"
daemon=$(on node2 'systemctl show -P MainPID swarm')
says 0 'is in the swarm as node2' node1 "$add --from /etc"
[ "$(on node2 'systemctl show -P MainPID swarm')" = "$daemon" ]
[ "$(nodes)" = 2 ]
[ -z "$(on node1 'swarm invitation ls -q; find /tmp -maxdepth 1 -name "swarm-ssh-*"')" ]

echo "# a member of another swarm stays there"
on node2 'swarm leave; swarm init --advertise-addr 192.0.2.12' >/dev/null
says 1 'is not a node of this swarm' node1 "$add"
says 0 Leader node2 'swarm node ls'
echo "all held"
