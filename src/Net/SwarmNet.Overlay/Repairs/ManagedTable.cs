using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Repairs;

/// <summary>
/// An nf_tables table that we keep as it is wanted. One transaction says what that is; the same one makes the table, is compared with what the kernel has, and repairs it, so
/// packets see the old table or the new one and never a part. It has no state of its own, and is as thread-safe as its socket.
/// </summary>
/// <param name="socket">Of the table's namespace; stays the caller's.</param>
/// <param name="table">The table.</param>
/// <param name="define">The transaction that makes the whole table as it is wanted now, whatever is there: it begins with <see cref="NfTablesBatch.ReplaceTable"/>.</param>
internal sealed class ManagedTable(NfTablesSocket socket, NfTable table, Func<NfTablesBatch> define)
{
    /// <summary>What reports call it.</summary>
    public string Title { get; init; } = $"table {table.Name}";

    /// <summary>Differences that are none, such as the elements of sets that rules fill. None by default.</summary>
    public Predicate<NfDifference> Ignores { get; init; } = static _ => false;

    /// <summary>Whether the kernel has a table of this name, whatever is in it.</summary>
    public bool Exists => socket.FindTable(table) is not null;

    /// <summary>Differences as a report: one line per object, elements counted by set.</summary>
    public static List<Repair> Describe(string title, List<NfDifference> differences)
    {
        if (differences.Exists(static difference => difference is { Object: NfObjectKind.Table, Kind: NfDifferenceKind.Missing }))
        {
            return [new Repair(title, "was missing")];
        }

        return
        [
            .. differences.Where(static difference => difference.Object != NfObjectKind.Element).Select(difference => new Repair(Subject(difference), Wrong(difference))),
            .. differences.Where(static difference => difference.Object == NfObjectKind.Element).CountBy(static difference => difference.Name)
                .Select(set => new Repair($"set {set.Key} of {title}", $"differed in {set.Value} {(set.Value == 1 ? "element" : "elements")}")),
        ];

        string Subject(NfDifference difference) => difference.Object switch
        {
            NfObjectKind.Table => title,
            NfObjectKind.Rules => $"rules of chain {difference.Name} of {title}",
            var kind => $"{kind.ToString().ToLowerInvariant()} {difference.Name} of {title}",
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
    public List<NfDifference> Compare()
    {
        NfTableSnapshot wanted = Wanted();
        return SteadyReading.Of(() =>
        {
            List<NfDifference> differences = socket.GetSnapshot(table).DifferencesFrom(wanted);
            differences.RemoveAll(Ignores);
            return differences;
        });
    }

    /// <summary>Makes the table anew without looking. What counters have counted and what rules have put into sets is lost.</summary>
    public void Write() => socket.Execute(define());

    /// <summary>Compares, and makes the table anew when something differs.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What was different.</returns>
    public List<Repair> Repair(bool inspectOnly = false)
    {
        List<NfDifference> differences = Compare();
        if (differences.Count > 0 && !inspectOnly)
        {
            Write();
        }

        return Describe(Title, differences);
    }

    /// <summary>Removes the table. Absence is not an error, nor a transaction that others would hear of.</summary>
    public void Delete()
    {
        if (Exists)
        {
            socket.Execute(new NfTablesBatch().AddTable(table).DeleteTable(table)); // added, for somebody may have been faster
        }
    }
}
