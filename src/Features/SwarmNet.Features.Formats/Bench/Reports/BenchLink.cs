namespace SwarmNet.Features.Bench.Reports;

/// <summary>The network interface that a host is measured on.</summary>
/// <param name="Name">The interface's name.</param>
/// <param name="Mtu">In bytes.</param>
/// <param name="Speed">In Mbit/s; 0 if the driver does not tell.</param>
/// <param name="Offloads">Whether each offload is on, by its name.</param>
internal sealed record BenchLink(string Name, int Mtu, int Speed, IReadOnlyDictionary<string, bool>? Offloads = null);
