using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.WireGuard;
using SwarmNet.Gossip;
using SwarmNet.Overlay.Probes;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>
/// Gathers what some nodes say, and judges nothing. All listen; then in each round all send what has not yet got through, and all tell what they have heard.
/// A healthy swarm needs one round.
/// </summary>
internal sealed class Survey(StoreView view, IEnumerable<Node> nodes, AskNode ask, TimeProvider time)
{
    public const int MaxQuestions = 32;
    public const string MtuOption = "com.docker.network.driver.mtu";

    /// <summary>For each round, the sizes to try above the largest that has got through: so many, so far apart.</summary>
    private static readonly (int Count, int StepBytes)[] Rounds = [(0, 0), (36, 256), (32, 16), (32, 1)];
    private static readonly TimeSpan RoundPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private readonly string id = RandomNumberGenerator.GetHexString(16);
    private readonly long began = time.GetTimestamp();

    public IReadOnlyList<ExaminedNode> Nodes { get; } = [.. nodes.Select((node, number) => new ExaminedNode(node, number))];

    public IReadOnlyList<NodePath> Paths { get; private set; } = [];

    public uint DataPort => view.Cluster is { VxlanUdpPort: > 0 and var port } ? port : 4789;

    public bool UsesWireGuard => WireGuardFeature.IsInUse(view.Cluster);

    public bool IsWireGuardOnly => view.Cluster?.WireguardPhase == WireGuardPhase.Strict;

    /// <summary>Only what decides whether there is traffic at all, and what kernels answer however busy a daemon is: small frames and the gossip's TCP port.</summary>
    public bool IsBrief { get; init; }

    /// <summary>One round, whose last question also ends the survey.</summary>
    public bool IsSingleRound { get; init; }

    /// <summary>Asked after each round.</summary>
    public Func<Survey, bool> IsEnough { get; init; } = _ => false;

    public async Task ProbeAsync(CancellationToken cancellationToken)
    {
        await EachAsync(OpenAsync, cancellationToken);
        Paths = [.. PlanPaths()];
        var (outward, inward) = (Paths.ToLookup(path => path.From), Paths.ToLookup(path => path.To));
        for (var round = 0; round < Rounds.Length; round++)
        {
            await EachAsync((node, token) => SendAsync(node, outward[node], round, token), cancellationToken);
            await Task.Delay(RoundPause * round, time, cancellationToken);
            await EachAsync((node, token) => CollectAsync(node, inward[node], token), cancellationToken);
            if (IsSingleRound)
            {
                return;
            }

            if (IsEnough(this) || !Paths.Any(path => path.LacksFrames || path.Closed.Count > 0))
            {
                break;
            }
        }

        // A node that is not told ends its part by a timer.
        await EachAsync((node, token) => ProbeCalls.Close.AskAsync(ask, node.Node.Id, id, token), cancellationToken);
    }

    public Task ReadFactsAsync(FactsQuestion question, CancellationToken cancellationToken) => EachAsync(
        async (node, token) => node.Facts = await ProbeCalls.Facts.AskAsync(ask, node.Node.Id, None.Value, question, token),
        cancellationToken);

    public Task ExamineNetworksAsync(bool repair, CancellationToken cancellationToken) => EachAsync(
        async (node, token) => node.Network = await (repair ? DoctorCalls.RepairNetwork : DoctorCalls.ExamineNetwork)
            .AskAsync(ask, node.Node.Id, None.Value, token),
        cancellationToken);

    private Task EachAsync(Func<ExaminedNode, CancellationToken, Task> question, CancellationToken cancellationToken) => Parallel.ForEachAsync(
        Nodes.Where(node => node.Silence is null),
        new ParallelOptions { MaxDegreeOfParallelism = MaxQuestions, CancellationToken = cancellationToken },
        async (node, token) =>
        {
            if (time.GetElapsedTime(began) > Limit)
            {
                node.Silence = $"other nodes have used up the {Limit.TotalSeconds} s of the examination";
                return;
            }

            using var timeout = new CancellationTokenSource(Patience, time);
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, token);
            try
            {
                await question(node, ending.Token);
            }
            catch (Exception error) when (!token.IsCancellationRequested)
            {
                node.Silence = timeout.IsCancellationRequested ? $"no answer within {Patience.TotalSeconds} s"
                    : error is JsonException or NoAnswerException { IsMalformed: true } ? "its answer makes no sense" : error.Message;
            }
        });

    private async Task OpenAsync(ExaminedNode node, CancellationToken cancellationToken)
    {
        var end = await ProbeCalls.Open.AskAsync(ask, node.Node.Id, new(id, IsBrief, DataPort), cancellationToken);

        // Other nodes will send there, and a person may paste the device's name into a shell.
        node.End = IPAddress.TryParse(end.Address, out var address) && IPEndPoint.TryParse(end.Gossip, out var gossip) && gossip.Port == GossipOptions.DefaultPort
            ? end with { Address = $"{address}", Gossip = $"{gossip}", Device = end.Device.Length < 16 && end.Device.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_') ? end.Device : "DEVICE" }
            : throw new JsonException();
    }

    /// <summary>From each node to all; in a larger swarm to the managers and those that follow it.</summary>
    private IEnumerable<NodePath> PlanPaths()
    {
        var mtus = AddressSupply.Overlays(view)
            .Select(network => int.TryParse(network.DriverState.Options.GetValueOrDefault(MtuOption), CultureInfo.InvariantCulture, out var mtu) ? mtu : (int?)null).DefaultIfEmpty().ToList();
        foreach (var from in Nodes.Where(node => node.End is not null))
        {
            foreach (var to in Nodes.Skip(from.Number + 1).Concat(Nodes.Take(from.Number)).OrderBy(node => node.Node.ManagerStatus is null).Take(NodeProbes.MaxPeers))
            {
                var own = from.End!.SharedMtu > 0 && to.End?.SharedMtu > 0 ? Math.Min(from.End.Mtu, to.End.SharedMtu) : from.End.Mtu;
                var full = Math.Clamp(IsBrief ? 0 : mtus.Max(mtu => mtu ?? own), ProbeSocket.MinBytes, ProbeSocket.MaxBytes);
                var path = new NodePath(from, to) { FullBytes = full };
                if (to.End is not null)
                {
                    path.Ports[PortKind.GossipTcp] = new PortTarget(to.End.Gossip, IsUdp: false);
                }

                if (to.End is not null && !IsBrief)
                {
                    path.Ports[PortKind.GossipUdp] = new PortTarget(to.End.Gossip, IsUdp: true);
                }

                if (IPEndPoint.TryParse(to.Node.ManagerStatus?.Addr ?? "", out var manager) && !IsBrief)
                {
                    path.Ports[PortKind.Manager] = new PortTarget($"{manager}", IsUdp: false);
                }

                yield return path;
            }
        }
    }

    private async Task SendAsync(ExaminedNode node, IEnumerable<NodePath> paths, int round, CancellationToken cancellationToken)
    {
        var ports = paths.SelectMany(path => path.Closed.Select(kind => (Path: path, Kind: kind))).ToList();
        var order = new ProbeOrder(
            node.Number,
            [.. paths.Where(path => path.LacksFrames).Select(path => new FrameTarget(path.To.End!.Address, path.To.End.InnerPort, Sizes(path, round)))],
            [.. ports.Select(port => port.Path.Ports[port.Kind])]);
        if (order.Frames.Count + ports.Count == 0)
        {
            return;
        }

        var answer = await ProbeCalls.Send.AskAsync(ask, node.Node.Id, id, order, cancellationToken);
        foreach (var (port, _) in ports.Zip(answer).Where(port => port.Second))
        {
            port.Path.Open.Add(port.Kind);
        }
    }

    private static List<int> Sizes(NodePath path, int round) =>
    [
        path.FullBytes,
        .. Enumerable.Range(1, Rounds[round].Count).Select(step => path.Heard.LargestBytes + (step * Rounds[round].StepBytes)).Where(size => size > ProbeSocket.MinBytes && size < path.FullBytes),
    ];

    private async Task CollectAsync(ExaminedNode node, IEnumerable<NodePath> paths, CancellationToken cancellationToken)
    {
        var (asked, start) = (time.GetUtcNow(), time.GetTimestamp());
        var result = await (IsSingleRound ? ProbeCalls.Close : ProbeCalls.Collect).AskAsync(ask, node.Node.Id, id, cancellationToken);
        var half = time.GetElapsedTime(start) / 2;
        if (node.Clock is not { } best || half < best.Uncertainty)
        {
            node.Clock = (result.Now - (asked + half), half);
        }

        var heard = result.Heard.ToLookup(frames => frames.Sender);
        foreach (var path in paths)
        {
            path.Heard = heard[path.From.Number].FirstOrDefault();
        }
    }
}
