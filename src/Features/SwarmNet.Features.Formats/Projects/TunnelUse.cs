namespace SwarmNet.Features.Sidecars;

/// <summary>A joining service has had a tunnel in its owner's network.</summary>
/// <param name="Service">The joining service's name. It is empty for one-off commands.</param>
/// <param name="Owner">The name of the service whose network it is.</param>
internal sealed record TunnelUse(string Service, string Owner);
