using System.Net;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Encryption;

/// <summary>Nothing that the kernel has refused counts as done, wherever in the list of changes it said no.</summary>
public sealed class TunnelTransformsTests
{
    private const uint Vni = 4097;
    private const ushort Port = 4789;
    private static readonly IPAddress _local = IPAddress.Parse("10.99.0.2");
    private static readonly IPAddress _peer = IPAddress.Parse("10.99.0.1");

    private Entries<Transform> _kernel = null!;
    private int _patience; // changes that the kernel still takes
    private int _calls;
    private TunnelTransforms _transforms = null!;

    [SetUp]
    public void SetUp()
    {
        (_kernel, _patience, _calls) = (new Entries<Transform>(), int.MaxValue, 0);
        _transforms = new TunnelTransforms(_local, Port, Load, Execute);
        _transforms.Add(Vni);
    }

    [Test]
    public void The_same_keys_are_tried_again([Range(0, 4)] int taken)
    {
        _transforms.SetKeys(Keys(1, 2, 3));
        _transforms.SetPeers(Vni, [_peer]);

        Refuse(taken, () => _transforms.SetKeys(Keys(5, 4, 6)));
        _transforms.SetKeys(Keys(5, 4, 6));

        AssertHas(Keys(5, 4, 6), _peer);
    }

    [Test]
    public void The_same_peers_are_tried_again([Range(0, 4)] int taken)
    {
        _transforms.SetKeys(Keys(1, 2, 3));

        Refuse(taken, () => _transforms.SetPeers(Vni, [_peer]));
        _transforms.SetPeers(Vni, [_peer]);

        AssertHas(Keys(1, 2, 3), _peer);
    }

    [Test]
    public void A_network_is_forgotten_when_its_last_state_is_gone([Range(0, 4)] int taken)
    {
        _transforms.SetKeys(Keys(1, 2, 3));
        _transforms.SetPeers(Vni, [_peer]);

        Refuse(taken, () => _transforms.Remove(Vni));
        Assert.That(_transforms.Has(Vni), Is.True);
        _transforms.Remove(Vni);

        Assert.That(_transforms.Has(Vni), Is.False);
        AssertHas(Keys(1, 2, 3));
    }

    [Test]
    public void What_is_in_force_costs_nothing()
    {
        _transforms.SetKeys(Keys(1, 2, 3));
        _transforms.SetPeers(Vni, [_peer]);
        _calls = 0;

        _transforms.SetKeys(Keys(1, 2, 3));
        _transforms.SetPeers(Vni, [_peer]);

        Assert.That(_calls, Is.Zero);
    }

    [Test]
    public void The_state_that_sent_until_a_rotation_stays_as_long_as_its_key()
    {
        _transforms.SetKeys(Keys(2, 1, 3));
        _transforms.SetPeers(Vni, [_peer]);
        _transforms.SetKeys(Keys(3, 2, 4));
        Assert.That(_transforms.Repair(isComplete: true, inspectOnly: false), Is.Empty);
        Assert.That(Sending(), Is.EquivalentTo(new[] { 2, 3 }));
        _transforms.SetKeys(Keys(4, 3, 5));
        Assert.That(Sending(), Is.EquivalentTo(new[] { 3, 4 }));
        _transforms.SetPeers(Vni, []);
        Assert.That(_kernel, Is.Empty);

        IEnumerable<int> Sending() => _kernel.Where(static entry => _peer.Equals(entry.State?.Destination)).Select(static entry => (int)entry.State!.Aead.Key.Span[0]);
    }

    [Test]
    public void What_an_earlier_process_made_for_other_peers_stays_until_all_networks_are_taken_up()
    {
        _kernel = Transforms.Wanted(_local, Port, Keys(1, 2), [_peer]);
        _transforms.SetKeys(Keys(1, 3));
        Assert.That(_kernel, Has.Count.EqualTo(3), "but for the state of a key that is gone");
        Assert.That(_transforms.Repair(isComplete: false, inspectOnly: false), Is.Empty);
        Assert.That(_transforms.Repair(isComplete: true, inspectOnly: false).Select(static repair => repair.Difference), Is.EqualTo(Enumerable.Repeat("was not wanted", 3)));
        Assert.That(_kernel, Is.Empty);
    }

    private static TunnelKey[] Keys(params uint[] tags) => [.. tags.Select(tag => new TunnelKey(tag, Enumerable.Repeat((byte)tag, TunnelKey.SecretLength).ToArray()))];

    private void AssertHas(TunnelKey[] keys, params IPAddress[] peers) =>
        Assert.That(_kernel.DifferencesFrom(Transforms.Wanted(_local, Port, keys, peers)), Is.Empty);

    private void Refuse(int taken, Action change)
    {
        _patience = taken;
        Assert.That(change, Throws.TypeOf<IOException>());
        _patience = int.MaxValue;
    }

    private Entries<Transform> Load()
    {
        _calls++;
        return [.. _kernel];
    }

    private void Execute(IReadOnlyList<Difference<Transform>> changes)
    {
        _calls++;
        _kernel.Apply(changes.Take(_patience));
        if (changes.Count > _patience)
        {
            throw new IOException("The kernel refuses.");
        }
    }
}
