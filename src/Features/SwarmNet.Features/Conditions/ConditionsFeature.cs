namespace SwarmNet.Features.Conditions;

/// <summary>A node tells the managers when its disk is full.</summary>
internal sealed class ConditionsFeature : DaemonFeature
{
    public override IEnumerable<INodePart> NodeParts(NodeHost host) => [new Part(host)];

    private sealed class Part(NodeHost host) : INodePart
    {
        public IAsyncDisposable Attach(RunningNode node) => new DiskWatch(host.DataRoot, () => node.Database.IsBehind, problem =>
        {
            node.Executor.DiskProblem = problem;
            node.Session.DescribeAgain();
        })
        {
            FindRemedy = diskBytes => DiskUsers.RemedyFor(host.DataRoot, diskBytes, host.Containers.List(), host.Volumes?.List() ?? []),
        }.Start(TimeProvider.System);
    }
}
