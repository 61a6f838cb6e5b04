using System.Net;
using System.Runtime.InteropServices;
using SwarmNet.Overlay.Balancing.Sockets;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Balancing;

public sealed class ServiceEntriesTests
{
    private static readonly IPAddress _vip = IPAddress.Parse("10.0.0.1");

    [TestCase(new[] { 5, 5, 5 }, new[] { 1, 1, 1 })]
    [TestCase(new[] { 2, 6, 0 }, new[] { 1, 3, 0 })]
    [TestCase(new[] { 49, 98 }, new[] { 1, 2 })]
    [TestCase(new[] { 1, int.MaxValue, int.MaxValue }, new[] { 1, 510, 510 })]
    [TestCase(new[] { 0 }, new[] { 0 })]
    public void Slots_are_the_weights_in_lowest_terms_and_bounded(int[] weights, int[] slots)
    {
        var entries = ServiceEntries.Of(1, Service(weights));
        Assert.That(weights.Select((_, i) => entries.Count(entry => entry.Key.Slot >= 0 && entry.Value.Data == Address.Of(Ip(i)))), Is.EqualTo(slots));
        Assert.That(entries[^1].Value.Slots, Is.EqualTo(slots.Sum()));
    }

    [Test]
    public void No_change_has_a_moment_in_which_a_turn_finds_no_backend_or_a_stranger()
    {
        var random = new Random(TestSeed.Next());
        ServiceEntry[] present = [];
        for (int round = 0; round < 300; round++)
        {
            VirtualService service = Service([.. Enumerable.Range(0, random.Next(7)).Select(_ => random.Next(4))]) with { Affinity = round % 50 == 7 ? new ClientAffinity() : null };
            ServiceEntry[] wanted = random.Next(10) == 0 ? [] : ServiceEntries.Of(1, service);
            Entries<ServiceEntry> observed = [.. present.OrderBy(_ => random.Next())];
            var changes = ServiceChanges.Of(observed.DifferencesFrom([.. wanted.OrderBy(_ => random.Next())]));
            Assert.That(changes.Served, Has.Count.EqualTo(ServiceEntries.IsServed(wanted) && !ServiceEntries.IsServed(present) ? 1 : 0));
            Assert.That(changes.Unserved, Has.Count.EqualTo(!ServiceEntries.IsServed(wanted) && ServiceEntries.IsServed(present) ? 1 : 0));
            Dictionary<ServiceKey, ServiceValue> kernel = present.ToDictionary(static entry => entry.Key, static entry => entry.Value);
            changes.Writes.ForEach(write => Check(() => kernel[write.Key] = write.Value));
            changes.Deletions.ForEach(key => Check(() => kernel.Remove(key)));
            Assert.That(kernel.Count == wanted.Length && !kernel.Select(ServiceEntry.Of).Except(wanted).Any(), Is.True);
            Assert.That(ServiceEntries.ToService(wanted) is not { } read || ServiceEntries.Of(1, read).SequenceEqual(wanted), Is.True, "what is read back is the same service");
            present = wanted;

            void Check(Action step)
            {
                step();
                var header = new ServiceKey(1, Address.Of(_vip), ServiceKey.Header);
                Assert.That(
                    Enumerable.Range(0, (int)kernel.GetValueOrDefault(header).Slots).All(slot =>
                        kernel.TryGetValue(header with { Slot = slot }, out ServiceValue value) && kernel.ContainsKey(header with { Slot = ServiceKey.Member, Backend = value.Data })),
                    Is.True);
            }
        }
    }

    /// <summary>A later release adopts the pinned maps.</summary>
    [Test]
    public void The_structures_keep_their_layout()
    {
        Assert.That(new[] { Of<ServiceKey>("Vip"), Of<ServiceKey>("Slot"), Of<ServiceKey>("Backend") }, Is.EqualTo([8, 24, 28]));
        Assert.That(new[] { Of<ServiceValue>("Data"), Of<ServiceValue>("Scratch"), Of<Choice>("Chosen") }, Is.EqualTo([4, 20, 20]));
        Assert.That(new[] { Of<FlowKey>("Peer"), Of<FlowKey>("Way"), Of<FlowValue>("Namespace") }, Is.EqualTo([8, 28, 24]));
        Assert.That(Marshal.SizeOf<ServiceKey>(), Is.EqualTo(44));

        static int Of<T>(string property) => (int)Marshal.OffsetOf<T>($"<{property}>k__BackingField");
    }

    private static VirtualService Service(int[] weights) => new(_vip, [.. weights.Select(static (weight, i) => new Backend(Ip(i), weight))]);

    private static IPAddress Ip(int index) => new([10, 0, 1, (byte)index]);
}
