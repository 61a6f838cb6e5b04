using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine.Ports;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Tests.Ports;

/// <summary>Generated claims and host programs, compared address by address with the rules.</summary>
[TestFixture]
public sealed class PortTableTests
{
    private static readonly IPAddress[] _addresses = [.. Enumerable.Range(1, 3).Select(last => IPAddress.Parse($"192.0.2.{last}"))];

    [Test]
    public void Each_address_goes_to_one_claim_unless_a_program_has_it([Range(1, 4)] int seed)
    {
        seed = TestSeed.Or(seed);
        var random = new Random(seed);
        for (var round = 0; round < 500; round++)
        {
            // By port, the addresses of a program. An empty list is all of them.
            var programs = Enumerable.Range(80, 3).Where(_ => random.Next(2) == 0)
                .ToDictionary(port => port, _ => _addresses.Where(_ => random.Next(3) == 0).ToList());
            List<PortClaim> claims = [.. Enumerable.Range(0, random.Next(8)).Select(index => new PortClaim(
                new PortOwner($"{index}", $"owner {index}", (ClaimKind)random.Next(3), $"service {random.Next(2)}"),
                new PublishedPort(ProtocolType.Tcp, (ushort)random.Next(80, 83), []) { HostIp = _addresses.ElementAtOrDefault(random.Next(6)) }))];

            var resolved = PortTable.Resolve(claims, port => port.HostIp is null
                ? programs.TryGetValue(port.Port, out var held) ? new PortObstacle("taken", held) : null
                : IsTaken(port.Port, port.HostIp) ? new PortObstacle("taken", []) : null);

            Assert.That(resolved.Select(claim => claim.Owner), Is.EquivalentTo(claims.Select(claim => claim.Owner)));
            foreach (var (port, address) in Enumerable.Range(80, 3).SelectMany(_ => _addresses, (port, address) => (port, address)))
            {
                var serving = resolved.Count(claim =>
                    claim.IsPublished && Wants(claim, port, address) && !claim.Port.Except.Contains(address));
                var isDue = !IsTaken(port, address) && claims.Exists(claim => Wants(claim, port, address));
                Assert.That(serving, Is.EqualTo(isDue ? 1 : 0), $"round {round}, {address}:{port}");
            }

            var troubled = resolved.Count(claim => claim.State is ClaimState.Blocked or ClaimState.Partial);
            Assert.That(PortProblems.Of(resolved, []).Count(), Is.EqualTo(troubled), "none of them fails silently");

            bool IsTaken(int port, IPAddress address) =>
                programs.TryGetValue(port, out var held) && (held.Count == 0 || held.Contains(address));
        }

        static bool Wants(PortClaim claim, int port, IPAddress address) =>
            claim.Port.Port == port && (claim.Port.HostIp?.Equals(address) ?? true);
    }

    [Test]
    public void Only_the_ports_beyond_the_limit_are_blocked()
    {
        var owner = new PortOwner("s", "service wide", ClaimKind.Shared);
        var claims = Enumerable.Range(1, PortTable.MaxPorts + 2)
            .Select(port => new PortClaim(owner, new(ProtocolType.Tcp, (ushort)port, [])));
        Assert.That(
            PortProblems.Of(PortTable.Resolve(claims, _ => null), []).Single().Subject,
                Is.EqualTo("ports 16385/tcp, 16386/tcp of service wide"));
    }
}
