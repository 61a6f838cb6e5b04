using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Images;
using SwarmNet.Features.FileSets;

namespace SwarmNet.Features.ImageRelay;

/// <summary>A node's end of <see cref="Prefetcher"/>. It fetches in the same ways as the task itself would.</summary>
internal sealed class PrefetchPart(FileSetStore files) : INodePart
{
    private volatile ContainerExecutor? _executor;

    public IAsyncDisposable? Attach(RunningNode node)
    {
        _executor = node.Executor;
        return null;
    }

    public async Task FetchAsync(SwarmTask task, CancellationToken cancellationToken)
    {
        var executor = _executor ?? throw new ApiException(503, "the node is still starting");
        try
        {
            await executor.ImageAsync(task, cancellationToken);
            foreach (var set in FileSetLabel.Of(task).Values.Where(set => !files.Has(set)))
            {
                await files.Fetch!(set, task.Id, cancellationToken);
            }
        }
        catch (TaskException failure)
        {
            throw new ApiException(424, failure.Message);
        }
        catch (ImageException failure)
        {
            throw new ApiException(424, $"the project's files did not arrive: {failure.Message}");
        }
        finally
        {
            executor.ForgetImage(task.Id);
        }
    }
}
