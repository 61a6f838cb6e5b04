using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Names;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Engine.Networks;

/// <summary>A container's sandbox, for whoever has given it a place on a network (<see cref="EndpointLease"/>).</summary>
/// <param name="Container">The container.</param>
/// <param name="NamespacePath">Its network namespace.</param>
/// <param name="Interface">The name that is kept free for the interface.</param>
/// <param name="Aliases">Its further names on that network.</param>
/// <param name="NetworkIds">All networks on which it has a lease.</param>
/// <param name="ShowNames">Gives its resolver the names of all of these, in place of those before.</param>
/// <param name="Repair">Compares its way out and the way to its resolver with the kernel, and repairs them unless the argument is true.</param>
internal sealed record LentSandbox(
    ContainerRecord Container,
    string NamespacePath,
    string Interface,
    IReadOnlyList<string> Aliases,
    IReadOnlyList<string> NetworkIds,
    Action<IReadOnlyList<NetworkView>> ShowNames,
    Func<bool, IReadOnlyList<Repair>> Repair);
