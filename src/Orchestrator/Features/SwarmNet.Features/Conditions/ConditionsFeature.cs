namespace SwarmNet.Features.Conditions;

/// <summary>A node tells the managers when its disk is full.</summary>
internal sealed class ConditionsFeature : DaemonFeature
{
    public override IEnumerable<INodePart> NodeParts(NodeHost host) => [new Part(host.DataRoot)];

    private sealed class Part(string folder) : INodePart
    {
        public IAsyncDisposable Attach(RunningNode node) => new DiskWatch(folder, () => node.Database.IsBehind, problem =>
        {
            node.Executor.DiskProblem = problem;
            node.Session.DescribeAgain();
        }).Start(TimeProvider.System);
    }
}
