using System.Diagnostics.Metrics;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Engine.Containers;

/// <summary>The meter <c>SwarmNet.Engine</c>: what each running container uses, read when it is collected, under the names of OpenTelemetry's conventions for containers.</summary>
public sealed class ContainerMetrics : IDisposable
{
    private readonly Meter _meter = new("SwarmNet.Engine");

    /// <summary>Tells of these containers until it is disposed of.</summary>
    /// <param name="containers">Of any engine on this host.</param>
    /// <param name="tagsByLabel">Containers' labels that become tags, and the tags' names.</param>
    public ContainerMetrics(IOwnedContainers containers, IReadOnlyDictionary<string, string> tagsByLabel)
    {
        var all = new Observation<ContainerStats>(_meter, () =>
            [.. from container in containers.List() where container.IsRunning let stats = Read(containers, container) where stats is not null select (stats, TagsOf(container))]);
        all.Counter("container.cpu.time", "s", "Processor time.", stats => stats.CpuNanoseconds / 1e9);
        all.Gauge("container.memory.usage", "By", "Memory, with the page cache.", stats => stats.MemoryBytes);
        all.Gauge("container.memory.working_set", "By", "Memory, without inactive files.", stats => Math.Max(0, stats.MemoryBytes - stats.InactiveFileBytes));
        all.Gauge("container.memory.limit", "By", "Memory limit.", stats => stats.MemoryLimitBytes, stats => stats.MemoryLimitBytes > 0);
        all.Counter(
            "container.network.io",
            "By",
            "Traffic of all interfaces but loopback.",
            (stats => stats.Interfaces.Values.Sum(link => link.Received[0]), new Tag("network.io.direction", "receive")),
            (stats => stats.Interfaces.Values.Sum(link => link.Sent[0]), new Tag("network.io.direction", "transmit")));
        all.Counter(
            "container.disk.io", "By", "Traffic of disks.", (stats => stats.ReadBytes, new Tag("disk.io.direction", "read")), (stats => stats.WrittenBytes, new Tag("disk.io.direction", "write")));

        Tag[] TagsOf(ContainerRecord container) =>
            [new("container.name", container.Name), .. tagsByLabel.Select(label => new Tag(label.Value, container.Labels.GetValueOrDefault(label.Key) ?? ""))];
    }

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    private static ContainerStats? Read(IOwnedContainers containers, ContainerRecord container)
    {
        try
        {
            return containers is ContainerEngine own ? own.ReadStats(container.Id) : ContainerStats.Read(Cgroups.Of(container.Pid), container.Pid);
        }
        catch (Exception e) when (e is IOException or ContainerException)
        {
            return null; // it ended meanwhile
        }
    }
}
