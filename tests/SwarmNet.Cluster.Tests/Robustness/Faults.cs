using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Engine.Names;

namespace SwarmNet.Cluster.Tests.Robustness;

internal enum Fault
{
    KillDaemon,
    KillResolver,
    KillShim,
    PauseDaemon,
    PauseManagers,
    PowerOff,
    LeaderPowerOff,
    Blackout,
    Partition,
    OneWayPartition,
    ManagerPortBlocked,
    GossipPortBlocked,
    VxlanPortBlocked,
    FullDisk,

    /// <summary>The disk of the host of <c>db</c> is full, and then <c>db</c> is updated.</summary>
    FullVolumeDisk,
    ClockStep,

    /// <summary>The victim is promoted and demoted in turns, a second apart, and ends in its own role.</summary>
    RoleChanges,

    /// <summary>The NATs forget the mappings of WireGuard and of the sessions. Only in a swarm that spans NAT.</summary>
    NatFlush,

    /// <summary>The host that relays between the workers loses its power. Only in a swarm that spans NAT.</summary>
    RelayPowerOff,
}

/// <summary>How each fault strikes and is healed.</summary>
internal sealed class Faults(Workload workload)
{
    private static readonly int[] s_clockSteps = [-3000, -600, -30, 30, 600, 3000];

    private LabHarness Lab => workload.Lab;

    /// <summary>The hosts are connected by a router, or by a switch.</summary>
    private string Family => workload.SpansNat ? "ip" : "bridge";

    /// <summary>Returns what heals it.</summary>
    public async Task<Func<Task>> StrikeAsync(Round round)
    {
        var victim = round.Victim;
        switch (round.Fault)
        {
            case Fault.KillDaemon:
                await Lab.KillAsync(victim.Name);
                return victim.StartDaemonAsync;
            case Fault.KillResolver or Fault.KillShim:
                await KillAsync(round, round.Fault == Fault.KillShim ? ContainerShim.IsAsked : ResolverProcess.IsAsked);
                return () => Task.CompletedTask;
            case Fault.PauseDaemon or Fault.PauseManagers:
                var paused = round.Fault == Fault.PauseDaemon ? [victim] : workload.Managers;
                await Task.WhenAll(paused.Select(host => Lab.SignalAsync(host.Name, "STOP")));
                return () => Task.WhenAll(paused.Select(host => Lab.SignalAsync(host.Name, "CONT")));
            case Fault.PowerOff or Fault.LeaderPowerOff or Fault.RelayPowerOff or Fault.Blackout:
                var dark = round.Fault == Fault.Blackout ? workload.Hosts : [victim];
                await Task.WhenAll(dark.Select(host => host.PowerOffAsync()));
                return () => Task.WhenAll(dark.Select(host => host.PowerOnAsync()));
            case Fault.FullDisk or Fault.FullVolumeDisk:
                await victim.FillDiskAsync();
                return () => Task.Run(victim.FreeDisk);
            case Fault.ClockStep:
                await StepClockAsync(victim, s_clockSteps[round.Dice % s_clockSteps.Length]);
                return () => StepClockAsync(victim, 0);
            case Fault.RoleChanges:
                var healing = new TaskCompletionSource();
                var changing = ChangeRolesAsync(round, healing.Task);
                return () =>
                {
                    healing.SetResult();
                    return changing;
                };
            case Fault.NatFlush:
                // A deletion fails if an entry expires meanwhile.
                const string Flush = "for p in udp 'tcp --dport 2377'; do conntrack -D -p $p || conntrack -D -p $p; done";
                (await Lab.OnAsync("outside", "sh", "-ec", Flush)).Ok();
                return () => Task.CompletedTask;
            default:
                workload.Holders.CutOff = round.Fault is Fault.Partition or Fault.OneWayPartition ? victim : null;
                await DropAsync(round);
                return async () =>
                {
                    (await Lab.OnAsync("outside", "nft", $"delete table {Family} fault")).Ok();
                    workload.Holders.CutOff = null;
                };
        }
    }

    private async Task KillAsync(Round round, Func<IReadOnlyList<string>, bool> matches) => await LabHarness.UntilAsync(
        async () => round.Victim.Processes(matches) is [_, ..] found
            && (await Lab.OnAsync(round.Victim.Name, "kill", "-KILL", found[round.Dice % found.Count])).ExitCode == 0,
        $"{round.Victim.Name} has a process to kill");

    private async Task ChangeRolesAsync(Round round, Task healing)
    {
        var isManager = workload.Managers.Contains(round.Victim);
        do
        {
            foreach (var promotes in (bool[])[!isManager, isManager])
            {
                await workload.RunAsync(round.Witness, $"node {(promotes ? "promote" : "demote")} {round.Victim.Name}");
                await Task.Delay(TimeSpan.FromSeconds(1));
            }
        }
        while (!healing.IsCompleted);

        await LabHarness.UntilAsync(
            async () => await workload.ReadAsync(round.Witness, $"/nodes/{round.Victim.Name}") is { } node
                && $"{node["ManagerStatus"]?["Reachability"]}" == (isManager ? "reachable" : "")
                && (bool?)(await workload.ReadAsync(round.Victim, "/info"))?["Swarm"]!["ControlAvailable"] == isManager,
            $"{round.Victim.Name} has its role again");
    }

    private async Task StepClockAsync(FaultyHost host, int seconds)
    {
        host.StepClock(seconds);
        await LabHarness.UntilAsync(
            async () => (DateTimeOffset?)(await workload.ReadAsync(host, "/info"))?["SystemTime"] is { } time
                && Math.Abs((time - DateTimeOffset.UtcNow).TotalSeconds - seconds) < 10,
            $"the clock of {host.Name} is {seconds} s off");
    }

    /// <summary>Drops packets between hosts in the switch, since the fast path bypasses a host's own filters.</summary>
    private async Task DropAsync(Round round)
    {
        var (from, to) = ($"iifname {round.Victim.Name}", $"oifname {round.Victim.Name}");
        string[] matches = round.Fault switch
        {
            Fault.Partition => [from, to],
            Fault.OneWayPartition => [(round.Dice % 2 == 0 ? from : to) + (workload.SpansNat ? "" : " ether type != arp")],
            Fault.ManagerPortBlocked => [Port(2377)],
            _ when workload.SpansNat => [Port(7945)],
            Fault.GossipPortBlocked => [Port(7946)],
            _ => [Port(4789)],
        };
        (await Lab.OnAsync(
            "outside", "nft",
            $"add table {Family} fault; add chain {Family} fault wires {{ type filter hook forward priority 0; }}; "
            + string.Concat(matches.Select(match => $"add rule {Family} fault wires {match} drop; ")))).Ok();

        string Port(int port) => $"{to} meta l4proto {{ tcp, udp }} th dport {port}";
    }
}
