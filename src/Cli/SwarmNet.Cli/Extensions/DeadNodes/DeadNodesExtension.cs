namespace SwarmNet.Cli.Extensions.DeadNodes;

/// <summary><c>swarm update --remove-dead-nodes</c>.</summary>
internal sealed class DeadNodesExtension : CliExtension
{
    /// <inheritdoc/>
    public override IEnumerable<LabelFlag> SwarmFlags => [new("remove-dead-nodes", "duration", "Remove workers that have been down for so long, such as 24h or 7d (default never)")];
}
