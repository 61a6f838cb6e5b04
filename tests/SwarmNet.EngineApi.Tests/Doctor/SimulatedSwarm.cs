using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Manager.Store;
using SwarmNet.Overlay.Probes;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Doctor;

/// <summary>Nodes n1, n2 and so on at 192.0.2.N, the first one the leader, that answer the doctor over a network of the test's choice.</summary>
internal sealed class SimulatedSwarm(int count)
{
    private readonly ConcurrentDictionary<(string Survey, int To), ConcurrentDictionary<ushort, HeardFrames>> heard = [];
    private int questions;

    public StoreSnapshot Store { get; } = new()
    {
        Clusters = { new Cluster { Id = "c", Meta = new(), Spec = new() { Annotations = new() { Name = "default" } } } },
        Nodes =
        {
            Enumerable.Range(1, count).Select(n => new Node
            {
                JoinFeatureLevel = FeatureLevel.Current,
                Id = $"{n}",
                Meta = new(),
                Spec = new() { Annotations = new() },
                Description = new() { Hostname = $"n{n}", AnswersProbes = true },
                Status = new() { State = NodeState.Ready },
                ManagerStatus = n == 1 ? new() { Leader = true, Addr = "192.0.2.1:2377" } : null,
            }),
        },
    };

    /// <summary>From, to; 0 = nothing gets through.</summary>
    public Func<int, int, int> Mtu { get; init; } = (_, _) => 1500;

    public Func<int, bool> Offloads { get; init; } = _ => true;

    public Func<PortTarget, bool> IsOpen { get; init; } = _ => true;

    public Func<int, TaskOutcomes> Outcomes { get; init; } = _ => new() { Gateway = true };

    /// <summary>Sees each answer that is an object, with its node and method, and may change it or throw.</summary>
    public Action<int, string, JsonObject> Edit { get; init; } = (_, _, _) => { };

    public int Questions => questions;

    public int OpenSurveys => heard.Count;

    public async Task<DoctorReport> ExamineAsync(bool hasLeader = true, bool repair = false) =>
        await new SwarmDoctor(AskAsync, TimeProvider.System).ExamineAsync(await ViewAsync(), "1", hasLeader, repair, CancellationToken.None);

    /// <summary>The last node joins.</summary>
    public async Task<NodeAdmission?> JoinAsync() =>
        await new SwarmDoctor(AskAsync, TimeProvider.System).TryAsync(await ViewAsync(), Store.Nodes[^1], [.. Store.Nodes.SkipLast(1)], CancellationToken.None);

    private async Task<StoreView> ViewAsync()
    {
        await using var store = new ClusterStore(TimeProvider.System);
        store.RestoreSnapshot(1, new MemoryStream(Store.ToByteArray()));
        return store.View;
    }

    private Task<JsonNode?> AskAsync(string nodeId, string method, string target, JsonNode? body, CancellationToken token, ReachLevel? reach = null)
    {
        Interlocked.Increment(ref questions);
        var n = int.Parse(nodeId, System.Globalization.CultureInfo.InvariantCulture);
        var answer = JsonSerializer.SerializeToNode<object?>((method, target.Split('/', '?')[3..]) switch
        {
            (_, ["facts"]) => new HostFacts("1.0.0", "/state", 5L << 30, 10L << 30, [], new Dictionary<string, string?>()),
            (_, ["doctor"]) => new NetworkExamination(),
            ("POST", [_, var survey, "send"]) => Send(survey, n, body.Deserialize<ProbeOrder>()!),
            ("POST", [_, var survey, _]) when heard.TryAdd((survey, n), []) => new ProbeEnd($"192.0.2.{n}", $"192.0.2.{n}:7946", "eth0", 1500, 1),
            ("GET", [_, var survey]) => new ProbeResult(DateTimeOffset.UtcNow, [.. heard[(survey, n)].Values]),
            ("DELETE", [_, var survey]) when heard.TryRemove((survey, n), out var last) => new ProbeResult(DateTimeOffset.UtcNow, [.. last.Values]),
            _ => throw new ApiException(404, "page not found"),
        });
        if (answer is JsonObject facts && target.EndsWith("/facts", StringComparison.Ordinal))
        {
            facts[nameof(Outcomes)] = JsonSerializer.SerializeToNode(Outcomes(n));
        }

        Edit(n, method, answer as JsonObject ?? []);
        return Task.FromResult(answer);
    }

    private bool[] Send(string survey, int from, ProbeOrder order)
    {
        foreach (var target in order.Frames)
        {
            int to = IPAddress.Parse(target.Address).GetAddressBytes()[3];
            if (Mtu(from, to) is > 0 and var mtu)
            {
                var largest = target.Sizes.Where(size => size <= mtu).Append(ProbeSocket.MinBytes).Append(heard[(survey, to)].GetValueOrDefault(order.Sender).LargestBytes).Max();
                heard[(survey, to)][order.Sender] = new HeardFrames(order.Sender, largest, Offloads(from));
            }
        }

        return [.. order.Ports.Select(IsOpen)];
    }
}
