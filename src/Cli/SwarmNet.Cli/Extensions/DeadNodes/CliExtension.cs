using SwarmNet.Cli.Extensions.DeadNodes;

namespace SwarmNet.Cli.Extensions;

internal abstract partial class CliExtension
{
    static partial void AddDeadNodes(List<CliExtension> all) => all.Add(new DeadNodesExtension());
}
