namespace SwarmNet.Features.Diagnostics.Why;

/// <summary><c>swarm why</c>, and the reasons that events and warnings give without being asked.</summary>
internal sealed class WhyFeature : DaemonFeature
{
    public override IEnumerable<string> Warnings(RouteContext api, ApiTopic topic) => topic switch
    {
        ApiTopic.Change { Requested: NetworkSpec spec } change => [AddressSupply.Warning(change.Earlier, spec)],
        ApiTopic.SwarmSection info when FormerManagers.Warning(info.Status, info.Manager) is [_, ..] former => [$"WARNING: {former}"],
        _ => [],
    };

    public override IEnumerable<(string Name, string Text)> Fields(RouteContext api, ApiTopic topic) =>
        topic is ApiTopic.SwarmSection info ? [("FormerManagers", FormerManagers.Warning(info.Status, info.Manager))] : [];

    public override Action<ChangeEvents> EditEvents() => new TroubleEvents().Edit;
}
