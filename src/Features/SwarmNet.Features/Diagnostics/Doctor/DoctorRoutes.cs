using System.Globalization;
using System.Net;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Conditions;
using SwarmNet.Features.WireGuard;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>Not Docker's: the examination of the swarm, which the manager that is asked leads itself, and each node's part in it.</summary>
internal sealed class DoctorRoutes(ISwarmNode node, EngineInfo engine, Func<ClusterAccess> cluster, SwarmDoctor doctor)
{
    private readonly Lock gate = new();
    private readonly Dictionary<bool, Task<DoctorReport>> running = [];

    /// <summary>Null if a Docker Engine keeps them.</summary>
    private IContainerEngine? Containers { get; init; }

    private ILocalNetworks? Networks { get; init; }

    public IEnumerable<ApiRoute> All =>
    [
        DoctorCalls.Examine.Map((request, _) => ExamineAsync(request, repair: false)),
        DoctorCalls.Repair.Map((request, _) => ExamineAsync(request, repair: true)),
        .. OfNode.Select(WithProbeErrors),
    ];

    private IEnumerable<ApiRoute> OfNode =>
    [
        WireGuardCalls.Paths.Map((_, _) => Probes.WireGuard()?.Paths?.ToList() ?? []),
        ProbeCalls.Facts.Map((request, _, question) => FactsAsync(request, Probes, question)),
        ProbeCalls.Open.Map((_, survey) => Probes.Open(Token(survey.Token), Port(survey.Port), survey.Brief)),
        ProbeCalls.Send.Map((_, token, order) => Probes.SendAsync(Token(token), order)),
        ProbeCalls.Collect.Map((_, token) => Probes.Collect(Token(token))),
        ProbeCalls.Close.Map((_, token) =>
        {
            var result = Probes.Collect(Token(token));
            Probes.Close(Token(token));
            return result;
        }),
    ];

    private NodeProbes Probes => DoctorFeature.ProbesOf(node) ?? throw new ApiException(503, SwarmTexts.NotInSwarm);

    public static IEnumerable<ApiRoute> Of(RouteContext api)
    {
        var doctor = new SwarmDoctor(api.AskNode, api.Options.Time);
        api.Options.Node.Trial = doctor.TryAsync;
        return new DoctorRoutes(api.Options.Node, api.Options.Engine, api.Cluster, doctor)
        {
            Containers = api.Options.Containers,
            Networks = api.Options.Networks,
        }.All;
    }

    private List<string> Bridged() => BridgedContainers.Among(Containers?.List() ?? [], Networks);

    /// <summary>Who asks while an examination is under way gets its result, and who goes away does not end it: so askers cannot multiply the nodes' work.</summary>
    private async Task<DoctorReport> ExamineAsync(ApiRequest request, bool repair)
    {
        var access = node.Status.State == LocalNodeState.Inactive ? null : cluster();
        Task<DoctorReport>? report;
        lock (gate)
        {
            if (!running.TryGetValue(repair, out report) || report.IsCompleted)
            {
                running[repair] = report = access is null
                    ? Task.Run(() => HostDoctor.Examine(engine.Hostname, engine.Version, engine.StateFolder, Bridged(), Networks))
                    : doctor.ExamineAsync(access.View, access.NodeId, node.Manager?.HasLeader != false, repair, CancellationToken.None);
            }
        }

        return await report.WaitAsync(request.Aborted);
    }

    private async Task<HostFacts> FactsAsync(ApiRequest request, NodeProbes probes, FactsQuestion question)
    {
        var subnets = question.Subnets.Select(text => IPNetwork.TryParse(text, out var subnet) ? subnet : throw new ApiException(400, $"\"{text}\" is no subnet: 10.0.1.0/24 would be one")).ToList();
        if (question.Ports?.Count > FactsQuestion.MaxPorts)
        {
            throw new ApiException(400, $"a question names at most {FactsQuestion.MaxPorts} ports");
        }

        var outcomes = question.WantsOutcomes && probes.TryAsTask is { } probe ? await probe(request.Aborted) : null;
        var facts = HostFacts.Read(engine.Version, engine.StateFolder, subnets, question.HasEncrypted ? probes.TunnelAddress.AddressFamily : null);
        facts = facts.WithFirewall(question.Ports ?? [], probes.TunnelAddress);
        var empty = node.Manager is { } manager ? EmptyFiles.In(manager.Store.View).Take(UpgradeFindings.MaxFiles).ToList() : null;
        return facts with
        {
            EmptyFiles = empty,
            FastPath = node.FastPath,
            Outcomes = outcomes,
            LogRemedy = LargeLog.RemedyFor(Containers?.List() ?? [], facts.TotalBytes),
            Bridged = Bridged(),
            DiskStall = node.Manager?.DiskStall,
            IsDiskBroken = HostFacts.RefusesWrites(engine.StateFolder),
            TimeWait = HostFacts.ReadTimeWait(),
        };
    }

    private static ApiRoute WithProbeErrors(ApiRoute route) => route.WithHandler(async request =>
    {
        try
        {
            await route.Handler(request);
        }
        catch (Exception error) when (error is ArgumentException or InvalidOperationException)
        {
            throw new ApiException(error is InvalidOperationException ? 409 : 400, error.Message);
        }
    });

    private static ulong Token(string text) => ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var token)
        ? token
        : throw new ApiException(400, "the token of a survey must be 16 hexadecimal digits");

    private static ushort Port(uint port) => port is > 0 and <= ushort.MaxValue
        ? (ushort)port
        : throw new ApiException(400, "port must be the swarm's data path port, such as 4789");
}
