using System.Net;
using SwarmNet.Netlink.Xfrm;
using SwarmNet.Overlay.Repairs;
using SwarmNet.Testing;

namespace SwarmNet.Overlay.Encryption;

public sealed class TransformTests
{
    private static readonly IPAddress _local = IPAddress.Parse("10.99.0.2");
    private static readonly IPAddress _peer = IPAddress.Parse("10.99.0.1");

    [Test]
    public void A_peer_needs_a_state_per_key_to_receive_one_to_send_and_a_policy()
    {
        Entries<Transform> wanted = Wanted([Key(105), Key(40201), Key(7)], _peer);
        Assert.That(States(wanted).Count(state => state.Destination.Equals(_local)), Is.EqualTo(3));
        XfrmStateSpec send = States(wanted).Single(state => state.Destination.Equals(_peer));
        Assert.Multiple(() =>
        {
            Assert.That(send.Spi, Is.EqualTo(0xc5d10bcf));
            Assert.That(send.Mode, Is.EqualTo(XfrmMode.Transport));
            Assert.That(send.Protocol, Is.EqualTo(50));
            Assert.That(send.RequestId, Is.EqualTo(13681891));
            Assert.That(send.ReplayWindow, Is.Zero);
            Assert.That(send.Mark, Is.Null);
            Assert.That(send.Aead.Algorithm, Is.EqualTo("rfc4106(gcm(aes))"));
            Assert.That(send.Aead.IcvBits, Is.EqualTo(64));
            // The key, then the SPI as salt.
            Assert.That(Convert.ToHexString(send.Aead.Key.Span), Is.EqualTo(string.Concat(Enumerable.Repeat("69", 16)) + "C5D10BCF"));
        });
        XfrmPolicySpec policy = Policy(wanted);
        Assert.Multiple(() =>
        {
            Assert.That(policy.Direction, Is.EqualTo(XfrmDirection.Out));
            Assert.That(policy.Mark, Is.EqualTo(new XfrmMark(0xD0C4E3, 0xffffffff)));
            Assert.That(policy.Selector.Source.ToString(), Is.EqualTo("10.99.0.2/32"));
            Assert.That(policy.Selector.Destination.ToString(), Is.EqualTo("10.99.0.1/32"));
            Assert.That(policy.Selector.Protocol, Is.EqualTo(17));
            Assert.That(policy.Selector.DestinationPort, Is.EqualTo(4789));
            Assert.That(policy.Selector.SourcePort, Is.Null);
            XfrmTemplate template = policy.Templates.Single();
            Assert.That(template.Spi, Is.EqualTo(send.Spi));
            Assert.That(template.Optional, Is.False, "without a state packets are dropped");
            Assert.That(template.RequestId, Is.EqualTo(13681891));
        });
    }

    [Test]
    public void Behind_NAT_states_name_the_local_address_and_have_the_SPIs_and_keys_that_the_peer_expects()
    {
        IPAddress advertised = IPAddress.Parse("203.0.113.2");
        Entries<Transform> ours = Transforms.Wanted(_local, 4789, [Key(105)], [_peer], advertised);
        Entries<Transform> theirs = Transforms.Wanted(_peer, 4789, [Key(105)], [advertised]);
        XfrmStateSpec send = States(ours).Single(state => state.Source.Equals(_local));
        XfrmStateSpec receive = States(ours).Single(state => state.Destination.Equals(_local));
        Assert.That(Secret(send), Is.EqualTo(Secret(States(theirs).Single(state => state.Source.Equals(advertised)))));
        Assert.That(Secret(receive), Is.EqualTo(Secret(States(theirs).Single(state => state.Destination.Equals(advertised)))));
        Assert.That(Policy(ours).Templates.Single().Spi, Is.EqualTo(send.Spi));
        Assert.That(Transforms.IsSpare(send, _local, [Key(105)], advertised));

        static (uint, string) Secret(XfrmStateSpec state) => (state.Spi, Convert.ToHexString(state.Aead.Key.Span));
    }

    [Test]
    public void Without_keys_nothing_is_wanted() => Assert.That(Wanted([], _peer), Is.Empty);

    [Test]
    public void What_is_as_wanted_needs_no_change()
    {
        Entries<Transform> set = Wanted([Key(1), Key(2), Key(3)], _peer);
        Assert.That(set.DifferencesFrom(Wanted([Key(1), Key(2), Key(3)], _peer)), Is.Empty);
    }

    [Test]
    public void States_come_before_the_policy_that_names_them_and_go_after_it()
    {
        Entries<Transform> one = Wanted([Key(1), Key(2), Key(3)], _peer);
        Assert.That(Wanted([]).DifferencesFrom(one).Select(change => change.Entry.Policy is not null), Is.EqualTo(new[] { false, false, false, false, true }));
        Assert.That(one.DifferencesFrom([]).Select(change => change.Entry.Policy is not null), Is.EqualTo(new[] { true, false, false, false, false }));
    }

    [Test]
    public void An_altered_state_and_a_worn_one_are_made_anew()
    {
        XfrmStateSpec state = States(Wanted([Key(1)], _peer)).First();
        Assert.That(IsAltered(new() { Spec = state with { ReplayWindow = 32 } }, state), Is.True);
        Assert.That(IsAltered(new() { Spec = state, Packets = 1L << 31 }, state), Is.False, "half of the sequence numbers are left");
        Assert.That(IsAltered(new() { Spec = state, Packets = uint.MaxValue - 100 }, state), Is.True);
    }

    [Test]
    public void A_key_that_the_kernel_does_not_show_counts_as_the_same()
    {
        XfrmStateSpec state = States(Wanted([Key(1)], _peer)).First();
        Assert.That(IsAltered(new() { Spec = state with { Aead = new XfrmAead(XfrmAead.AesGcm, new byte[20], 64) } }, state), Is.False);
        Assert.That(IsAltered(new() { Spec = state with { Aead = new XfrmAead(XfrmAead.AesGcm, new byte[20], 96) } }, state), Is.True, "its other properties are compared");
    }

    [Test]
    public void States_and_policies_of_others_are_not_ours()
    {
        Entries<Transform> ours = Wanted([Key(1)], _peer);
        Assert.That(TransformKernel.Ours([new() { Spec = States(ours).First() with { RequestId = 1 } }], [Policy(ours) with { Mark = null }]), Is.Empty);
    }

    /// <summary>
    /// Hosts hear of a rotation at any time, and are at any point of applying it: what one sends with is always accepted by the other, as long
    /// as none is two rotations behind. After every single change, not only after all.
    /// </summary>
    [Test]
    public void During_rotations_every_packet_that_is_sent_is_accepted()
    {
        var random = new Random(TestSeed.Next());
        for (int round = 0; round < 200; round++)
        {
            List<TunnelKey> keys = [.. Enumerable.Range(1, 12).Select(tag => Key((uint)tag))];
            (IPAddress Self, IPAddress Other)[] ends = [(_local, _peer), (_peer, _local)];
            int[] generations = [0, 0];
            Entries<Transform>[] kernels = [[], []];
            Queue<Difference<Transform>>[] pending = [new(), new()];
            var hosts = new TunnelTransforms[2];
            foreach (int host in new[] { 0, 1 })
            {
                hosts[host] = new TunnelTransforms(ends[host].Self, 4789, () => [.. kernels[host]], changes => pending[host] = new(changes));
                hosts[host].Add(1);
                hosts[host].SetKeys(Of(keys, 0));
                hosts[host].SetPeers(1, [ends[host].Other]);
                kernels[host].Apply(pending[host]);
                pending[host].Clear();
            }

            for (int step = 0; step < 100; step++)
            {
                int host = random.Next(2);
                if (pending[host].TryDequeue(out Difference<Transform> change))
                {
                    kernels[host].Apply([change]);
                }
                else if (generations[host] <= generations[1 - host] && generations[host] + 3 < keys.Count && random.Next(4) == 0 && pending[1 - host].Count == 0)
                {
                    generations[host]++;
                    hosts[host].SetKeys(Of(keys, generations[host]));
                }

                for (int sender = 0; sender < 2; sender++)
                {
                    XfrmPolicySpec policy = Policy(kernels[sender]);
                    var id = new XfrmStateId(ends[sender].Other, policy.Templates[0].Spi);
                    XfrmStateSpec? sending = States(kernels[sender]).SingleOrDefault(state => state.Id == id);
                    Assert.That(sending, Is.Not.Null, "what the policy names is there to send with");
                    Assert.That(States(kernels[1 - sender]), Does.Contain(sending), "and there to receive with");
                }
            }
        }
    }

    private static TunnelKey[] Of(List<TunnelKey> keys, int generation) => [keys[generation + 1], keys[generation], keys[generation + 2]];

    private static Entries<Transform> Wanted(IReadOnlyList<TunnelKey> keys, params IPAddress[] peers) => Transforms.Wanted(_local, 4789, keys, peers);

    private static IEnumerable<XfrmStateSpec> States(Entries<Transform> entries) => entries.Select(static entry => entry.State).OfType<XfrmStateSpec>();

    private static XfrmPolicySpec Policy(Entries<Transform> entries) => entries.Single(static entry => entry.Policy is not null).Policy!;

    private static bool IsAltered(XfrmStateEntry listed, XfrmStateSpec wanted) => TransformKernel.Ours([listed], []).DifferencesFrom([new(wanted)]) is [{ Observed: not null, Wanted: not null }];

    private static TunnelKey Key(uint tag) => new(tag, Enumerable.Repeat((byte)tag, TunnelKey.SecretLength).ToArray());
}
