using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Repairs;

/// <summary>
/// An nf_tables table that we keep as it is wanted. One transaction says what that is; the same one makes the table, is compared with what the kernel has, and repairs it, so
/// packets see the old table or the new one and never a part. As thread-safe as its socket.
/// </summary>
/// <param name="socket">Of the table's namespace; stays the caller's.</param>
/// <param name="table">The table.</param>
/// <param name="define">The transaction that makes the whole table as it is wanted now, whatever is there: it begins with <see cref="NfTablesBatch.ReplaceTable"/>.</param>
internal sealed class ManagedNfTable(NfTablesSocket socket, NfTable table, Func<NfTablesBatch> define) : ManagedTable<NfDifference>
{
    /// <summary>What reports call it.</summary>
    public string Title { get; init; } = $"table {table.Name}";

    /// <summary>False for a table whose sets only packets fill.</summary>
    public bool ReadsElements { get; init; } = true;

    /// <summary>
    /// Adds everything to a table without chains, whose sets may be there. With it, a repair keeps what packets have put into intact sets.
    /// </summary>
    public Func<NfTablesBatch, NfTablesBatch>? Refill { get; init; }

    /// <summary>Whether the kernel has a table of this name, whatever is in it.</summary>
    public bool Exists => socket.FindTable(table) is not null;

    /// <summary>Differences as a report: one line per object, elements counted by set.</summary>
    public override List<Repair> Describe(IReadOnlyList<NfDifference> differences)
    {
        if (differences.Any(static difference => difference is { Object: NfObjectKind.Table, Kind: NfDifferenceKind.Missing }))
        {
            return [new Repair(Title, "was missing")];
        }

        return
        [
            .. differences.Where(static difference => difference.Object != NfObjectKind.Element).Select(difference => new Repair(Subject(difference), Wrong(difference))),
            .. differences.Where(static difference => difference.Object == NfObjectKind.Element).CountBy(static difference => difference.Name)
                .Select(set => new Repair($"set {set.Key} of {Title}", $"differed in {set.Value} {(set.Value == 1 ? "element" : "elements")}")),
        ];

        string Subject(NfDifference difference) => difference.Object switch
        {
            NfObjectKind.Table => Title,
            NfObjectKind.Rules => $"rules of chain {difference.Name} of {Title}",
            var kind => $"{kind.ToString().ToLowerInvariant()} {difference.Name} of {Title}",
        };

        static string Wrong(NfDifference difference) => difference.Kind switch
        {
            NfDifferenceKind.Missing => "was missing",
            NfDifferenceKind.Unexpected => "was not ours",
            _ => "was altered",
        };
    }

    /// <summary>What the table should hold.</summary>
    public NfTableSnapshot Wanted() => NfTableSnapshot.Of(define(), table);

    /// <summary>What the kernel has differently: table, chains, rules, sets, elements, objects. Empty when all is well.</summary>
    public override List<NfDifference> Compare()
    {
        NfTableSnapshot wanted = Wanted();
        return SteadyReading.Of(() =>
        {
            NfTableSnapshot found = ReadsElements ? socket.GetSnapshot(table) : socket.GetSnapshotWithoutElements(table);
            List<NfDifference> differences = found.DifferencesFrom(wanted);
            differences.RemoveAll(Ignores);
            return differences;
        });
    }

    /// <summary>Makes the table anew without looking. What counters have counted and what rules have put into sets is lost.</summary>
    public void Write() => socket.Execute(define());

    /// <summary>Removes the table. Absence is not an error, nor a transaction that others would hear of.</summary>
    public void Delete()
    {
        if (Exists)
        {
            socket.Execute(new NfTablesBatch().AddTable(table).DeleteTable(table)); // added, for somebody may have been faster
        }
    }

    protected override void Apply(IReadOnlyList<NfDifference> differences)
    {
        if (Refill is null || !socket.TryExecute(Refill(ClearAllButState(differences))))
        {
            Write();
        }
    }

    private NfTablesBatch ClearAllButState(IReadOnlyList<NfDifference> differences)
    {
        NfTableSnapshot found = socket.GetSnapshotWithoutElements(table);
        if (found.Entry is { Flags: NfTableFlags.Dormant })
        {
            // The kernel changes a table's flags and its base chains only in separate transactions.
            socket.Execute(new NfTablesBatch().AddTable(table));
        }

        NfTablesBatch batch = new NfTablesBatch().AddTable(table);
        List<string> chains = [.. found.Chains.Keys];
        chains.ForEach(chain => batch.FlushChain(table, chain));
        foreach (NfSet set in found.Sets.Values.Select(static entry => entry.Set))
        {
            bool isIntact = !differences.Any(difference => difference.Object == NfObjectKind.Set && difference.Name == set.Name);
            bool isState = isIntact && set.Flags.HasFlag(NfSetFlags.Eval);
            if (!isState && !set.Flags.HasFlag(NfSetFlags.Anonymous))
            {
                batch.DeleteSet(table, set.Name);
            }
        }

        chains.ForEach(chain => batch.DeleteChain(table, chain));
        found.Objects.Keys.ToList().ForEach(key => batch.DeleteObject(table, key.Type, key.Name));
        found.FlowTables.Keys.ToList().ForEach(name => batch.DeleteFlowTable(table, name));
        return batch;
    }
}
