namespace SwarmNet.Cluster.Tests.Remedies;

/// <summary>Faults of a node's identity, clock and membership.</summary>
internal static class NodeRows
{
    private const int Day = 86_400;
    private const string LostManagers = "https://github.com/moby/moby/issues/30847";

    private static readonly string[] s_cutOff = ["this manager: answers from what it last knew", "service web: "];

    public static Row[] All =>
    [
        new("A_clone_of_a_worker_is_refused")
        {
            Lab = new(2) { Spare = 1 },
            Break =
            [
                "stop node2", "stop node3", "node3$ rm -rf $LAB/node3/state/*; cp -a $LAB/node2/state/. $LAB/node3/state", "start node2",
                "until node1$ swarm why node2 | grep '^node node2: ready'; swarm doctor", "start node3",
            ],
            Ask = "why node2",
            Says = "a copy at 10.77.0.13: it has this node's identity, as a cloned host does, and is refused while 10.77.0.12 is alive",
            ByHand =
            [
                "node3$ swarm info | grep 'has a copy at 10.77.0.13'; [ -z \"$(swarm ps -q)\" ]",

                // The copy stays refused while the original is away for a moment, and under a new leader.
                "stop node2", "start node2", "stop node1", "start node1",
                "until node1$ swarm node inspect -f '{{.Status.State}} {{.Status.Addr}}' node2 | grep 'ready 10.77.0.12'",
                "node1$ if grep 'has a session.*10.77.0.13' $LAB/node1/daemon.log; then exit 1; fi",
            ],
            Runs = ["NodeCopies: swarm leave --force"],
            On = "node3",
        },
        new("A_worker_that_only_changes_its_address_gets_in")
        {
            Lab = new(2),
            Break =
                ["node2$ ip address del 10.77.0.12/24 dev eth0; ip address add 10.77.0.42/24 dev eth0; ip route add default via 10.77.0.1"],
            Works = ["node1$ swarm node inspect -f '{{.Status.State}} {{.Status.Addr}}' node2 | grep 'ready 10.77.0.42'"],
        },
        new("A_new_node_is_held_back", "https://github.com/turnkeylinux/tracker/issues/1745")
        {
            Lab = new(2) { Spare = 1 },
            Break =
            [
                "node3$ nft 'table inet fault { chain c { type filter hook input priority 0; udp dport 4789 drop; }; }'",
                "node1$ swarm join-token -q worker >$LAB/token; swarm save -o $LAB/image busybox",
                "node3$ swarm load -i $LAB/image; swarm join --token $(cat $LAB/token) 10.77.0.11:2377 || true",
            ],
            Says = "node3: failed the overlay network check",
            Also = ["4789/udp", "node node3: ", "service web: "],
            Runs = ["NodeFindings: swarm node update --label-add"],
            Fill = [("NODE", "node3")],
            Works = ["node1$ runs web 3/3"],
            Restore = ["node3$ nft delete table inet fault"],
        },
        new("The_swarm_was_off_for_200_days")
        {
            Lab = new(2),
            Break = Restart(200 * Day),
            Ask = "why node1",
            Says = "its certificate expired 11",
            Also = s_cutOff,
            Runs = ["CertificateAdvice: swarm update --cert-grace"],
        },
        new("The_swarm_was_created_while_the_clock_was_ahead")
        {
            Lab = new(2) { Before = Restart(7200) },
            Break = ["clock node1 0", "until node1$ swarm doctor | grep 'root certificate is valid only from'", .. Restart(0)],
            Ask = "why node1",
            Says = "the swarm's root certificate is valid only from",
            Also = s_cutOff,
            Runs = ["CertificateAdvice: swarm init --force-new-cluster"],
        },
        new("The_certificates_were_renewed_while_the_clock_was_ahead")
        {
            Lab = new(2),
            Break =
            [
                .. Restart(80 * Day), "until node1$ for n in 1 2; do grep 'certificate was renewed' $LAB/node$n/daemon.log; done",
                .. Restart(0),
            ],
            Ask = "why node1",
            Says = "its certificate is valid only from",
            Also = s_cutOff,
            Runs = ["CertificateAdvice: swarm init --force-new-cluster"],
        },
        new("A_dead_clock_battery_changes_no_certificate")
        {
            Lab = new(2),
            Break = ["node1$ swarm ca >/run/ca.pem", .. Restart(-3650 * Day)],
            Ask = "why node1",
            Says = "the clock is behind now",
            Also = s_cutOff,
            ByHand = ["clock node1 0", "clock node2 0"],
            Works = ["node1$ swarm ca | cmp - /run/ca.pem"],
        },
        new("One_clock_is_ahead")
        {
            Break = ["stop node2", "clock node2 600", "start node2"],
            Says = "ahead of the others",
            Runs = ["NodeFindings: timedatectl set-ntp true"],
            On = "node2",
        },
        new("Orderly_reboots_use_up_no_restart")
        {
            Lab = new(1),
            Break =
            [
                "node1$ create app --restart-max-attempts 2 busybox sleep 9999",
                .. Enumerable.Repeat<string[]>(["until node1$ runs app 1/1", "reboot node1"], 3).SelectMany(steps => steps),
            ],
            Works = ["node1$ runs app 1/1"],
        },
        new("A_manager_is_lost_for_good", LostManagers)
        {
            Lab = new(3, Managers: 3),
            Break = ["poweroff node3", "until node1$ swarm node ls | grep 'node3.*Down'"],
            Says = "the manager node3 is down",
            Also = ["node node3: "],
            Runs = ["SwarmFindings: swarm node demote", "SwarmFindings: swarm node rm"],
            Fill = [("NODE", "node3"), ("rm node3", "rm node3; swarm node demote node2")],
        },
        new("A_wiped_manager_has_joined_again")
        {
            Lab = new(3, Managers: 3),
            Break =
            [
                "node1$ swarm join-token -q manager >$LAB/token; swarm save -o $LAB/image busybox",
                "node3$ swarm info -f '{{.Swarm.NodeID}}' >$LAB/old",
                "poweroff node3", "node1$ rm -rf $LAB/node3/state $LAB/node3/run", "start node3",
                "node3$ swarm load -i $LAB/image; swarm join --token $(cat $LAB/token) 10.77.0.11:2377 2>$LAB/said",
                "node3$ grep \"swarm node demote $(cat $LAB/old)\" $LAB/said",
                "until node1$ swarm node inspect -f '{{.Status.State}}' $(cat $LAB/old) | grep down",
            ],
            Ask = "why node3",
            Says = "is left over from node3",
            Runs = ["FormerEntry: swarm node demote", "FormerEntry: swarm node rm"],
        },
        new("The_quorum_is_lost_for_good", LostManagers)
        {
            Lab = new(3, Managers: 3),
            Break = ["poweroff node2", "poweroff node3"],
            Says = "there is no leader",
            Also = [.. s_cutOff, "node2", "node3"],
            Runs = ["SwarmFindings: swarm init --force-new-cluster"],
            Works = ["node1$ swarm node rm --force node2 node3"],
        },
    ];

    /// <summary>Both daemons start again with a clock that is so far ahead.</summary>
    private static string[] Restart(int seconds) =>
        ["stop node2", "stop node1", $"clock node1 {seconds}", $"clock node2 {seconds}", "start node1", "start node2"];
}
