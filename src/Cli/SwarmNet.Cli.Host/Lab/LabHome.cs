using System.Net;

namespace SwarmNet.Cli.Lab;

/// <summary>A home router: the hosts of its subnet share one public address, and nothing comes in that they have not asked for.</summary>
/// <param name="PublicAddress">The shared address.</param>
/// <param name="IsSymmetric">Whether each destination gets a random source port. Otherwise a socket keeps one port for all.</param>
internal sealed record LabHome(IPAddress PublicAddress, bool IsSymmetric);
