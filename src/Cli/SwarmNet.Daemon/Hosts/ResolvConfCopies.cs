using System.Text;
using SwarmNet.Dns;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;

namespace SwarmNet.Daemon.Hosts;

/// <summary>
/// Keeps the resolv.conf of running containers that ask the host's name servers themselves equal to the host's: those on the host's
/// network, and tasks without a network that an earlier release started. A file that its container has changed is left alone.
/// </summary>
internal sealed class ResolvConfCopies(string hostPath, HostEdge edge, Func<IEnumerable<ContainerRecord>> containers)
{
    private string? _followed;

    public void Follow()
    {
        var host = ContainerResolver.ReadHost(hostPath);

        // A file without a server is usually being rewritten.
        if (host.Nameservers.Count == 0)
        {
            return;
        }

        // One on the host's network may have been prepared before the last change, and started since.
        var hasChanged = host.ToText() != _followed;
        foreach (var container in containers()
            .Where(one => one is { IsRunning: true, LogFolder.Length: > 0 } && (hasChanged || one.NetworkNamespace.Length == 0)))
        {
            if (container.StartedAt is { } start && !container.Config.Host.NetworkMode.StartsWith("container:", StringComparison.Ordinal))
            {
                var path = Path.Combine(Path.GetDirectoryName(container.LogFolder)!, "resolv.conf");
                Rewrite(path, start, host.With(container.Config.Spec.DnsConfig.Or(edge.Dns)).ToText());
            }
        }

        _followed = host.ToText();
    }

    /// <summary>A time of change before the container's start marks the file as ours, so the new text gets such a time too.</summary>
    internal static void Rewrite(string path, DateTimeOffset started, string text)
    {
        var changed = File.GetLastWriteTimeUtc(path);
        var old = File.Exists(path) && changed <= started.UtcDateTime ? File.ReadAllText(path) : text;
        if (old == text || ResolvConf.Parse(old).Nameservers.Contains(ContainerResolver.Address))
        {
            return;
        }

        // In place, because the container has the file mounted. Go reads it again only when its time differs.
        Container.WriteInPlace(path, Encoding.UTF8.GetBytes(text));
        File.SetLastWriteTimeUtc(path, changed.AddSeconds(-1));
    }
}
