using SwarmNet.Netlink;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard;

/// <summary>What a <see cref="PeerMesh"/> should be.</summary>
public sealed record PeerMeshPlan
{
    /// <summary>This host's <see cref="PeerMeshMember.Number"/>.</summary>
    public required ushort Number { get; init; }

    /// <summary>This host's private key.</summary>
    public required WireGuardSecret PrivateKey { get; init; }

    /// <summary>
    /// The key to change to, whose public key is this host's <see cref="PeerMeshMember.NextKey"/>. The mesh changes to it as soon as every
    /// peer that it can reach knows that, and then raises <see cref="PeerMesh.Changed"/>.
    /// </summary>
    public WireGuardSecret? NextPrivateKey { get; init; }

    /// <summary>All members, this host included.</summary>
    public required ValueList<PeerMeshMember> Members { get; init; }

    /// <summary>Default <see cref="PeerMeshMode.Strict"/>.</summary>
    public PeerMeshMode Mode { get; init; } = PeerMeshMode.Strict;

    internal PeerMeshMember Self => Members.First(member => member.Number == Number);

    /// <exception cref="ArgumentException">The members contradict each other.</exception>
    internal void Check()
    {
        if (!Members.Any(member => member.Number == Number) || Members.Any(static member => member.Number == 0))
        {
            throw new ArgumentException($"Members have numbers from 1, and one of them must be this host's, {Number}.");
        }

        if (Members.Any(static member => member.RelaySlot is < 0 or > PeerMeshMember.MaxRelays))
        {
            throw new ArgumentException($"A relay slot is from 1 to {PeerMeshMember.MaxRelays}, or 0 for none.");
        }

        Unique("number", Members.Select(static member => member.Number));
        Unique("relay slot", Members.Select(static member => member.RelaySlot).Where(static slot => slot > 0));
        Unique("key", Members.SelectMany(static member => new[] { member.Key, member.NextKey ?? member.Key }.Distinct()));
        Unique("address", Members.SelectMany(static member => member.Addresses.Append(MeshAddresses.Of(member.Number)).Distinct()));

        static void Unique<T>(string what, IEnumerable<T> values)
        {
            HashSet<T> seen = [];
            foreach (T value in values.Where(value => !seen.Add(value)))
            {
                throw new ArgumentException($"Two members have the {what} {value}: each needs its own.");
            }
        }
    }
}
