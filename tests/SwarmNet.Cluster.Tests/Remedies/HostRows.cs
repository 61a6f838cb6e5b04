namespace SwarmNet.Cluster.Tests.Remedies;

/// <summary>Faults of a host: its sysctls, firewall, DNS, files and limits.</summary>
internal static class HostRows
{
    private const string Pings = "node2$ task web busybox ping -c1 -W1 10.77.0.1";
    private const string Fault = "node2$ nft 'table inet fault { chain c { type filter hook ";
    private const string Mend = "node2$ nft delete table inet fault";
    private const string FillDisk =
        "node2$ fallocate -l $(($(df --output=avail -B1 $LAB/node2/state | tail -1) - 9000000)) $LAB/node2/state/filler";

    private static readonly Hosts s_smallDisk =
        new(2) { Before = ["stop node2", "node2$ mount -t tmpfs -o size=400M disk $LAB/node2/state", "start node2"] };

    public static IEnumerable<Row> All => [.. Sysctls, .. Paths, .. Dns, .. Files];

    private static Row[] Sysctls =>
    [
        new("Arp_ignore_does_no_harm")
        {
            Break = ["node2$ sysctl -w net.ipv4.conf.all.arp_ignore=1; ip neigh flush all; task web ip neigh flush all"],
            Works = [Pings],
            Restore = ["node2$ sysctl -w net.ipv4.conf.all.arp_ignore=0"],
        },
        new("The_sysctls_of_hardening_guides_do_no_harm", "https://github.com/NixOS/nixpkgs/issues/118656")
        {
            Lab = new(2)
            {
                Before =
                [
                    """
                    node2$ for link in all default; do
                        for setting in arp_ignore=2 arp_announce=2 arp_filter=1 rp_filter=1 accept_redirects=0 secure_redirects=0 \
                            send_redirects=0 shared_media=0 accept_source_route=0 drop_gratuitous_arp=1 drop_unicast_in_l2_multicast=1; do
                            sysctl -w net.ipv4.conf.$link.$setting
                        done
                    done
                    sysctl -w net.ipv4.conf.default.forwarding=0 net.ipv4.icmp_echo_ignore_all=1 net.ipv4.tcp_timestamps=0 \
                        net.ipv4.tcp_sack=0 net.ipv4.tcp_rfc1337=1 net.ipv4.ip_nonlocal_bind=1 net.netfilter.nf_conntrack_tcp_loose=0 \
                        net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1
                    """,
                ],
            },
            Break = [],
            Works = [Pings],
        },
        new("Forwarding_is_turned_off", "https://github.com/dev-sec/ansible-collection-hardening/issues/213")
        {
            Break = ["node2$ sysctl -w net.ipv4.ip_forward=0"],
            IsRepeated = true,
            Says = "setting net.ipv4.ip_forward was 0",
            Also = ["mesh: "],
            Runs = ["NodeFindings: swarm doctor --repair"],
            Works = [Pings],
        },
        new("One_card_does_not_forward")
        {
            Break = ["node2$ sysctl -w net.ipv4.conf.eth0.forwarding=0"],
            Says = "eth0 does not forward",
            Runs = ["OutcomeFindings: sysctl"],
            On = "node2",
            Works = [Pings],
        },
    ];

    private static Row[] Paths =>
    [
        new("A_container_on_an_internal_network_has_the_default_bridge_too")
        {
            Break =
            [
                """
                node2$ swarm network create --internal closed
                curl -fsS --unix-socket $LAB/node2/run/swarm.sock -H 'Content-Type: application/json' http://x/containers/create?name=both \
                    -d '{"Image":"busybox","Cmd":["sleep","1000"]}'
                swarm network connect closed both; swarm start both; swarm exec both ping -c1 10.77.0.1
                """,
            ],
            Says = "container both is on an internal network and also on the default bridge",
            Runs = ["BridgedContainers: swarm network disconnect"],
            On = "node2",
            Works = ["node2$ swarm exec both ping -c1 -W1 10.77.0.1 2>&1 | grep unreachable"],
            Restore = ["node2$ swarm rm -f both; swarm network rm closed"],
        },
        new("A_VPN_has_its_default_route_in_another_table")
        {
            Break =
            [
                "node2$ ip route add 10.77.0.0/24 dev eth0 table 52; ip route add default via 10.77.0.1 table 52; ip rule add lookup 52",
            ],
            Works = [Pings],
            Restore = ["node2$ ip rule delete lookup 52; ip route flush table 52", "until node2$ ! ip rule | grep ' to '"],
        },
        new("The_firewall_blocks_the_tunnels", "https://github.com/moby/moby/issues/36199")
        {
            Break = [Fault + "input priority 0; udp dport 4789 drop; }; }'"],
            Says = "chain c of nftables table inet fault blocks 4789/udp",
            Also = ["no overlay frames (4789/udp) get from node1 to node2"],
            Runs = ["firewall: nft"],
            On = "node2",
            Restore = [Mend],
        },
        new("The_firewall_rejects_forwarding", "https://github.com/voxpupuli/puppet-nftables/issues/114")
        {
            Break = [Fault + "forward priority 0; oifname eth0 reject; }; }'"],
            Says = "chain c of nftables table inet fault blocks egress",
            Runs = ["firewall: nft"],
            On = "node2",
            Works = [Pings],
            Restore = [Mend],
        },
        new("An_unknown_cause_stops_packets_at_the_gateway")
        {
            Break = [Fault + "prerouting priority -400; iifname \"swgw*\" drop; }; }'"],
            Says = "node2: a task's packets stop at its link to the host",
            ByHand = [Mend],
        },
        new("An_unknown_cause_stops_egress")
        {
            Break = [Fault + "postrouting priority 0; iifname \"swgw*\" oifname eth0 drop; }; }'"],
            Says = "node2: a task does not reach 10.77.0.1 and 10.77.0.11, although the host does",
            ByHand = [Mend],
        },
        new("An_unknown_cause_stops_host_mode_ports")
        {
            Break = [Fault + "postrouting priority 0; oifname \"swgw*\" ct direction original drop; }; }'"],
            Says = "node2: a host-mode port does not answer",
            ByHand = [Mend],
        },
        new("An_unknown_cause_stops_packets_before_a_task")
        {
            Break = ["node2$ task web nft 'table inet fault { chain c { type filter hook input priority 0; iif != lo drop; }; }'"],
            Says = "connections to the VIP of web stop on the way to its task at 10.0.1.",
            Also = ["connections to port 8080/tcp of service web stop in the routing mesh"],
            ByHand = ["node2$ task web nft delete table inet fault"],
        },
        new("A_task_is_beyond_repair")
        {
            Break = ["node2$ task web sh -c 'ip link del eth2; ip link add eth2 type bridge'"],
            Ask = "doctor --repair",
            Says = "The interface eth2 exists already",
            Also = ["network: node2: task web."],
            Runs = ["NodeFindings: swarm service update --force"],
            Fill = [("SERVICE", "web")],
        },
        new("Hosts_without_IPv4_give_their_tasks_egress")
        {
            Lab = new(2) { IsIPv6Only = true },
            Break =
            [
                "node1$ swarm network create -d overlay --ipv6 dual",
                "node1$ create six --network dual --constraint node.role==worker busybox sleep 9999",
                "until node1$ runs six 1/1",
            ],
            Works =
            [
                "node2$ for name in web six; do task $name busybox ping -c1 -W1 fd77::1; done",
                "node2$ swarm exec $(container six) nslookup -type=a host.example.",
                "node2$ swarm run --rm busybox ping -c1 -W1 fd77::1",
                "node2$ own=$(task web ip -6 -o address show eth2 scope global | awk -F'[ /]+' '{print $4}'); busybox ping -c1 -W1 $own; "
                    + "if task six busybox ping -c1 -W1 $own; then exit 1; fi",
            ],
        },
    ];

    private static Row[] Dns =>
    [
        new("Running_tasks_follow_the_DNS_server_of_their_host")
        {
            Break =
            [
                "node1$ create alone --constraint node.role==worker busybox sleep 9999",
                "node1$ create onhost --network host --constraint node.role==worker busybox sleep 9999",
                "until node1$ runs alone 1/1; runs onhost 1/1",
                "node2$ echo nameserver 10.77.0.3 >/etc/resolv.conf",
            ],
            Says = "node2: tasks resolve no outside name: the DNS server 10.77.0.3 does not answer",
            ByHand = ["node2$ echo nameserver 10.77.0.2 >/etc/resolv.conf"],
            Works =
            [
                "node2$ for name in web alone onhost; do "
                    + "swarm exec $(container $name) nslookup -type=a a.example. | grep 'Address: 10.77.0.2$'; done",
            ],
            Restore = ["node2$ echo nameserver 10.77.0.1 >/etc/resolv.conf", "node1$ swarm service rm alone onhost"],
        },
    ];

    private static Row[] Files =>
    [
        new("A_folder_is_at_the_place_of_the_socket", "https://github.com/moby/moby/issues/30348")
        {
            Break = ["node2$ rm /var/run/docker.sock; mkdir /var/run/docker.sock"],
            Ask = "why node2",
            Says = "/var/run/docker.sock: it is a folder",
            Runs = ["DockerSocketFolder: rmdir"],
            On = "node2",
            Works = ["node2$ curl -sf --unix-socket /var/run/docker.sock http://engine/_ping"],
        },
        new("A_range_of_ports_meets_a_low_limit_of_descriptors")
        {
            Break =
            [
                "node1$ prlimit --pid $(pgrep -f 'swarm[ ]daemon') --nofile=4096:",
                "node1$ create range -p 60000-62000:60000-62000/udp busybox sleep 9999",
                "until node1$ runs range 1/1",
            ],
            Ask = "why node1",
            Says = "the daemon's limit of 4096 is too low",
            Also = ["nothing listens there"],
            ByHand = ["node1$ swarm node ls"],
            Runs = ["DescriptorUse: prlimit --pid"],
            Works = ["node1$ [ $(ss -4ulnH 'sport >= 60000 and sport <= 62000' | wc -l) -ge 2001 ]"],
            Restore = ["node1$ swarm service rm range"],
        },
        new("The_disk_of_the_only_manager_stalls")
        {
            Break =
            [
                """
                node1$ gcc -shared -fPIC -x c -o $LAB/node1/preload.so - <<END
                #define _GNU_SOURCE
                #include <dlfcn.h>
                #include <string.h>
                #include <sys/syscall.h>
                #include <unistd.h>
                int fsync(int file) { while (access("$LAB/stall", F_OK) == 0) usleep(100000); return syscall(SYS_fsync, file); }
                // The daemon looks fsync up in libc itself, past any preloaded library.
                void *dlsym(void *library, const char *name) {
                    void *(*find)(void *, const char *) = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.2.5");
                    return strcmp(name, "fsync") ? find(library, name) : fsync;
                }
                END
                """,
                "stop node1", "start node1", "until node1$ swarm why; swarm doctor",
                "node1$ touch $LAB/stall; (echo x | swarm config create stalled -) >$LAB/stalled.log 2>&1 &",
            ],
            Ask = "why",
            Says = "its disk stalls",
            ByHand = ["node1$ swarm doctor | grep 'node1: its disk stalls'", "node1$ rm $LAB/stall $LAB/node1/preload.so"],
            Works = ["node1$ swarm config rm stalled"],
        },
        FullLog("doctor", "MiB are free"),
        FullLog("why node2", "is full"),
        FullDisk("doctor", "MiB are free", "NodeFindings: swarm system prune"),
        FullDisk("why node2", "is full", "DiskUsers: swarm image prune"),
        new("A_containers_files_fill_the_disk")
        {
            Lab = s_smallDisk,
            Break = ["node2$ swarm run --name hoarder busybox sh -c 'head -c 130000000 /dev/zero >/hoard'", FillDisk],
            Ask = "why node2",
            Says = "is full",
            Also = ["MiB are free", "is full"],
            Runs = ["DiskUsers: swarm rm --force"],
            On = "node2",
        },
    ];

    private static Row FullLog(string ask, string says) => new($"A_log_fills_the_disk_for_{ask.Split(' ')[0]}")
    {
        Lab = s_smallDisk,
        Break =
        [
            "node2$ swarm run --name chatty --log-opt max-size=1g busybox sh -c 'yes $(seq -s x 999) | head -c 130000000' | tail -c 1",
            FillDisk,
        ],
        Ask = ask,
        Says = says,
        Also = ["MiB are free", "is full"],
        Runs = ["LargeLog: swarm rm --force"],
        On = "node2",
    };

    private static Row FullDisk(string ask, string says, string kind) => new($"An_old_image_fills_the_disk_for_{ask.Split(' ')[0]}")
    {
        Lab = s_smallDisk,
        Break = ["node2$ cd /run; head -c 130M /dev/zero >old; tar c old | swarm image import -; rm old", FillDisk],
        Ask = ask,
        Says = says,
        Also = ["MiB are free", "is full"],
        Runs = [kind],
        Fill = [("prune", "prune --force")],
        On = "node2",
    };
}
