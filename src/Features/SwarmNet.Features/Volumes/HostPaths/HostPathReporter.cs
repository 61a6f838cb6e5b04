using Grpc.Core;
using SwarmNet.Agent.Session;
using SwarmNet.Engine.Containers;
using SwarmNet.Grammar;

namespace SwarmNet.Features.Volumes.HostPaths;

/// <summary>Tells the managers which of the paths that this node's containers bind hold no data of this host.</summary>
internal sealed class HostPathReporter(IOwnedContainers containers, TimeProvider time) : INodePart, ISessionFeature
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    public async Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken)
    {
        var catalog = new VolumeCatalog.VolumeCatalogClient(control);
        Dictionary<string, Task<bool>> checks = [];
        var reported = new ReportHostPathsRequest();
        while (true)
        {
            var changed = containers.Changed;
            var earlier = checks;
            checks = BoundPaths().ToDictionary(path => path, path => earlier.GetValueOrDefault(path) ?? Check(path));

            // A share whose server is gone blocks its check. The others are reported without it.
            await ((Task)Task.WhenAll(checks.Values).WaitAsync(s_timeout, time, cancellationToken))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var blocked = checks.Values.Where(check => !check.IsCompleted).ToList();
            var report = new ReportHostPathsRequest();
            foreach (var (path, check) in checks.Where(one => one.Value.IsCompletedSuccessfully))
            {
                report.IsExempt[path] = await check;
            }

            if (report.Equals(reported) || await TrySendAsync(catalog, report, cancellationToken))
            {
                reported = report;
                await Task.WhenAny([changed, .. blocked]).WaitAsync(cancellationToken);
            }

            await Task.Delay(s_pause, time, cancellationToken);
        }
    }

    private static Task<bool> Check(string path) => OwnThread.RunAsync(() => HostPathProbe.IsExempt(path));

    private static async Task<bool> TrySendAsync(
        VolumeCatalog.VolumeCatalogClient catalog, ReportHostPathsRequest report, CancellationToken cancellationToken)
    {
        try
        {
            await catalog.ReportHostPathsAsync(report, cancellationToken: cancellationToken);
            return true;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
        {
            return false;
        }
    }

    private IEnumerable<string> BoundPaths() => containers.List()
        .Where(container => container.Labels.ContainsKey(Agent.Executor.TaskContainer.ServiceLabel))
        .SelectMany(container => container.MountPoints).Where(mount => mount is { Type: "bind", IsReadOnly: false })
        .Select(mount => mount.Source).Where(HostPathRules.MayHoldData).Select(path => UnixPath.Clean(path))
        .Distinct().Take(HostPathRules.MaxPaths);
}
