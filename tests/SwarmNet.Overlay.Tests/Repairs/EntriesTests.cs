using SwarmNet.Testing;

namespace SwarmNet.Overlay.Repairs;

public sealed class EntriesTests
{
    [Test]
    public void What_differs_is_missing_altered_or_unexpected()
    {
        Entries<Entry> observed = [new("same", 1), new("other", 1), new("stray", 1), new("counting", 1) { Counter = 9 }];
        Entries<Entry> wanted = [new("same", 1), new("other", 2), new("new", 1), new("counting", 1)];
        Assert.That(
            observed.DifferencesFrom(wanted),
            Is.EqualTo(new Difference<Entry>[] { new(new("other", 1), new("other", 2)), new(null, new("new", 1)), new(new("stray", 1), null) }));
    }

    [Test]
    public void Layers_are_written_upward_and_then_removed_downward()
    {
        Entries<Entry> observed = [new("old 0", 1, 0), new("old 2", 1, 2), new("old 1", 1, 1), new("altered 1", 1, 1)];
        Entries<Entry> wanted = [new("new 2", 1, 2), new("altered 1", 2, 1), new("new 0", 1, 0)];
        Assert.That(string.Join('|', observed.DifferencesFrom(wanted).Select(static difference => difference.Entry)), Is.EqualTo("new 0|altered 1|new 2|old 2|old 1|old 0"));
    }

    [Test]
    public void The_difference_of_any_two_tables_turns_the_first_into_the_second()
    {
        var random = new Random(TestSeed.Next());
        for (int round = 0; round < 500; round++)
        {
            Entries<Entry> observed = Any(), wanted = Any();
            IReadOnlyList<Difference<Entry>> differences = observed.DifferencesFrom(wanted);
            Assert.That(differences.Select(static difference => difference.Entry.Name), Is.Unique, "nothing is changed twice");
            Assert.That(differences.All(static difference => difference.Observed != difference.Wanted), Is.True, "nor without need");
            observed.Apply(differences);
            Assert.That(observed.ToList(), Is.EquivalentTo(wanted.ToList()));
        }

        Entries<Entry> Any() => [.. Enumerable.Range(0, random.Next(12)).Select(_ => random.Next(9)).Select(key => new Entry($"{key}", random.Next(3), key % 3))];
    }

    [Test]
    public void A_table_reports_and_repairs_all_but_what_it_ignores()
    {
        Entries<Entry> kernel = [new("a", 1), new("stray", 1), new("foreign", 1)];
        int writes = 0;
        var table = new ManagedEntries<Entry>(static () => [new("a", 2), new("b", 1)], () => kernel, Write) { Ignores = static difference => difference.Entry.Name == "foreign" };
        const string Report = "a was altered|b was missing|stray was not wanted";
        Assert.That(string.Join('|', table.Repair(inspectOnly: true)), Is.EqualTo(Report));
        Assert.That(string.Join('|', table.Repair()), Is.EqualTo(Report), "looking changed nothing");
        Assert.That(table.Repair(), Is.Empty);
        Assert.That(kernel.ToList(), Is.EquivalentTo(new Entry[] { new("a", 2), new("b", 1), new("foreign", 1) }));
        Assert.That(writes, Is.EqualTo(1));

        void Write(IReadOnlyList<Difference<Entry>> differences)
        {
            writes++;
            kernel.Apply(differences);
        }
    }

    private readonly record struct Entry(string Name, int Value, int Layer = 0) : IEntry<Entry>
    {
        public static IEqualityComparer<Entry> ByKey { get; } = EqualityComparer<Entry>.Create(static (a, b) => a.Name == b.Name, static entry => entry.Name.GetHashCode(StringComparison.Ordinal));

        /// <summary>What the kernel writes.</summary>
        public int Counter { get; init; }

        public bool Satisfies(Entry wanted) => Value == wanted.Value;

        public override string ToString() => Name;
    }
}
