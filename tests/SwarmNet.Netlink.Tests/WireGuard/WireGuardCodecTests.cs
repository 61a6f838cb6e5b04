using System.Net;
using FsCheck;
using FsCheck.Fluent;
using SwarmNet.Netlink.Generic;

namespace SwarmNet.Netlink.WireGuard;

[TestFixture]
public sealed class WireGuardCodecTests
{
    private static Gen<WireGuardSecret> Secret => Generators.Bytes(32).Select(static bytes => new WireGuardSecret(bytes));

    private static Gen<WireGuardPeer> Peer =>
        from key in Generators.Bytes(32)
        from preshared in Secret.OrNull()
        from address in Gen.OneOf(Generators.Address, Gen.Constant(IPAddress.Parse("fe80::1%7"))).OrNone()
        from numbers in Generators.U16.ArrayOf(2)
        from networks in Generators.NetworkOf(Generators.Address).ArrayOf(3)
        from count in Gen.Elements(0, 1, 3, 1000, 1001, 2500)
        select new WireGuardPeer
        {
            PublicKey = new WireGuardKey(key),
            PresharedKey = preshared,
            Endpoint = address is null ? null : new IPEndPoint(address, numbers[0]),
            KeepaliveSeconds = numbers[1],
            AllowedAddresses = [.. Enumerable.Range(0, count).Select(i => networks[i % 3])],
        };

    [Test]
    public void A_device_is_read_from_the_requests_into_which_it_was_split() => Property.Holds(
        from key in Secret.OrNull()
        from port in Generators.U16
        from mark in Generators.U32
        from count in Gen.Choose(0, 3)
        from peers in Peer.ArrayOf(count)
        select new WireGuardDevice { PrivateKey = key, ListenPort = port, Mark = mark, Peers = [.. peers] },
        static device =>
        {
            var parts = new List<WireGuardDevice>();
            for (var reader = new NetlinkReader(NewBatch().ReplaceDevice("wg0", device).Written); reader.TryRead(out NetlinkMessage message);)
            {
                WireGuardCodec.ReadPart(message, out WireGuardDevice? part);
                parts.Add(part!);
            }

            Assert.That(WireGuardCodec.Join(parts) == device);
        },
        count: 50);

    [Test]
    public void Secrets_show_in_no_message()
    {
        WireGuardSecret secret = WireGuardSecret.Generate();
        var device = new WireGuardDevice { PrivateKey = secret, Peers = [new WireGuardPeer { PublicKey = default, PresharedKey = secret }] };
        Assert.That(device.ToString(), Does.Not.Contain(secret.ToBase64()).And.Contain("(hidden)"));
        Assert.That(WireGuardSecret.Parse(secret.ToBase64()), Is.EqualTo(secret).And.Not.EqualTo(WireGuardSecret.Generate()));
        foreach (string bad in new[] { "", secret.ToBase64()[4..], secret.ToBase64()[..^1] + "A", "!" + secret.ToBase64()[1..] })
        {
            Assert.That(() => WireGuardSecret.Parse(bad), Throws.TypeOf<FormatException>().With.Message.EqualTo("A WireGuard key is 32 bytes in Base64: 44 characters, the last of them '='."));
        }
    }

    internal static WireGuardBatch NewBatch() => new(new GenericFamily(33, "wireguard", 1));
}
