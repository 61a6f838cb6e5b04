using Google.Protobuf;
using SwarmNet.Dns.Tests.Core;
using SwarmNet.Engine.Names;
using static SwarmNet.Engine.Tests.Names.NameAnswersTests;

namespace SwarmNet.Engine.Tests.Names;

[NonParallelizable]
public sealed class NameTableTests
{
    [Test]
    public void It_finds_what_a_list_does()
    {
        var (random, table, list) = (new Random(TestSeed.Next()), new NameTable(), new List<byte[]>());
        for (var i = 0; i < 10_000; i++)
        {
            var entry = list.Count > random.Next(100) ? list[random.Next(list.Count)] : Entry($"n{random.Next(80)} n{random.Next(80)}", $"10.0.0.{random.Next(9)}").ToByteArray();
            if (list.Remove(entry))
            {
                table.Remove(entry);
            }
            else
            {
                list.Add(entry);
                table.Add(entry);
            }

            var (name, found) = (NameEntry.Labels($"n{random.Next(80)}"), new List<byte[]>());
            table.Find(NameEntry.Name, name, found);
            Assert.That(found, Is.EquivalentTo(list.Where(one => NameEntry.Has(one, NameEntry.Name, name))));
        }

        list.ForEach(entry => table.Remove(entry));
        Assert.That(table.IsEmpty);
    }

    [Test]
    public void Ten_thousand_names_in_each_of_a_hundred_networks_seen_by_two_hundred_tasks_take_under_100_MB()
    {
        var (entries, names) = (TenThousandNames(), new HostNames());
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var networks = Enumerable.Range(0, 100).Select(i => new NetworkView { Id = $"{i}", Name = $"net{i}", Subnets = { "10.0.0.0/8" } }).ToList();
        networks.ForEach(network => names.Change(new() { NetworkId = network.Id, Added = { entries } }));
        var tasks = Enumerable.Range(0, 200).Select(i => names.Show($"{i}", networks.Select(network => network.Clone()), null)).ToList();
        var bytes = GC.GetTotalMemory(forceFullCollection: true) - before;
        TestContext.Out.WriteLine($"{bytes / 1e6:f1} MB");
        Assert.That(bytes, Is.LessThan(100e6));
        Assert.That(Asking.Show(Asking.Ask(tasks[199], Asking.Query("service999.net99"))), Does.EndWith("10.0.3.231"));
    }

    [Test]
    public void A_change_among_ten_thousand_names_looks_at_a_few_slots()
    {
        var (entries, table) = (TenThousandNames(), new NameTable());
        entries.ForEach(entry => table.Add(entry.ToByteArray()));
        var before = table.Probes;
        foreach (var entry in entries)
        {
            table.Remove(entry.Memory);
            table.Add(entry.ToByteArray());
        }

        TestContext.Out.WriteLine($"{(table.Probes - before) / entries.Count / 2} slots for a change");
        Assert.That((table.Probes - before) / entries.Count / 2, Is.LessThan(500));
    }

    /// <summary>1,000 services of four tasks: a service has its name and <c>tasks.</c>, a task its name and its container's id.</summary>
    private static List<ByteString> TenThousandNames() => [.. Enumerable.Range(0, 1000).SelectMany(_ => Enumerable.Range(0, 5), (service, slot) => Entry(
        slot == 0 ? $"service{service}" : $"service{service}.{slot}.{service:d25} {slot}{service:x11} tasks.service{service}",
        $"10.{slot}.{service >> 8}.{service & 255}",
        [ServicePorts.Field(6, 80, 8080, "")]))];
}
