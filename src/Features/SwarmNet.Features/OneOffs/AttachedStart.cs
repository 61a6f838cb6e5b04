using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Containers;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.OneOffs;

/// <summary>Holds a one-off command back until its client is attached. A log keeps only text, so it cannot carry a binary dump.</summary>
internal sealed class AttachedStart(ContainerEngine engine, TimeProvider time) : INodePart
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    public ContainerExecutorOptions Configure(ContainerExecutorOptions options, NodeNetwork network) => options with
    {
        BeforeStart = async (task, cancellationToken) =>
        {
            await AwaitClientAsync(task, cancellationToken);
            await (options.BeforeStart?.Invoke(task, cancellationToken) ?? Task.CompletedTask);
        },
    };

    private async Task AwaitClientAsync(SwarmTask task, CancellationToken cancellationToken)
    {
        if (KnownLabels.OneOffStart.TextIn(task.ServiceAnnotations?.Labels) is null || engine.OwnedBy(task.Id) is not { } container)
        {
            return;
        }

        try
        {
            await engine.FirstAttachOf(container.Id).WaitAsync(s_timeout, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new TaskException("no client attached within a minute, so the command was not started");
        }
    }
}
