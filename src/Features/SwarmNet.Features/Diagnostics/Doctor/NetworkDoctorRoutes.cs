using SwarmNet.Agent.Network;
using SwarmNet.EngineApi.Http;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>
/// Not Docker's: this node's network as it should be against what its kernel has. GET compares and changes nothing; POST puts right what differs.
/// </summary>
internal sealed class NetworkDoctorRoutes(ISwarmNode node, string hostname)
{
    public IEnumerable<ApiRoute> All =>
    [
        DoctorCalls.ExamineNetwork.Map((request, _) => ExamineAsync(request, repair: false)),
        DoctorCalls.RepairNetwork.Map((request, _) => ExamineAsync(request, repair: true)),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new NetworkDoctorRoutes(api.Options.Node, api.Options.Engine.Hostname).All;

    private async Task<NetworkExamination> ExamineAsync(ApiRequest request, bool repair)
    {
        var report = await node.ExamineNetworkAsync(repair, request.Aborted);
        return new()
        {
            NodeID = node.Status.NodeId,
            Hostname = hostname,
            Sandboxes = report.Sandboxes,
            Networks = [.. report.Networks.Select(network => new ExaminedNetwork(network.Name, network.Local, network.Remote))],
            Findings = [.. report.Findings
                .Select(one => new NetworkDifference(one.Scope, one.Repair.Subject, one.Repair.Difference, one.IsRepaired))],
        };
    }
}
