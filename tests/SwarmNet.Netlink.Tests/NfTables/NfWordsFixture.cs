namespace SwarmNet.Netlink.NfTables;

/// <summary>Holds rules in words beside the same rules of nft(8).</summary>
public abstract class NfWordsFixture : NfTablesKernelFixture
{
    private const string Declarations = """
        set four { type ipv4_addr; }
        set six { type ipv6_addr; }
        set ports { type inet_service; }
        set services { type ipv4_addr . inet_proto . inet_service; }
        set owners { type ifname . ipv6_addr; }
        set recent { type ipv4_addr; flags dynamic; }
        map verdicts { type inet_service : verdict; }
        counter seen { }
        chain other { }
        chain ours { }
        """;

    /// <summary>The kernel has the same expressions of both, as they are read back and as they were meant, and nft lists both alike.</summary>
    private protected void Compare(NfFamily family, NfWordCases.Case[] all, string declarations = "")
    {
        NfWordCases.Case[] cases = [.. all.Where(one => one.Families.Contains(family))];
        var table = new NfTable(family, "t");
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllLines(file, [
                $"table {NfErrorText.FamilyName((byte)family)} t {{", Declarations, declarations, "chain theirs {", .. cases.Select(one => one.Nft), "}", "}"]);
            Scope.Exec("nft", $"-f {file}");
        }
        finally
        {
            File.Delete(file);
        }

        var batch = new NfTablesBatch();
        Array.ForEach(cases, one => one.Write(batch.AddRule(table, "ours")));
        Socket.Execute(batch);

        IReadOnlyList<NfRuleEntry> meant = NfTableSnapshot.Of(batch, table).Rules("ours");
        IReadOnlyList<NfRuleEntry> ours = Socket.GetRules(table, "ours");
        IReadOnlyList<NfRuleEntry> theirs = Socket.GetRules(table, "theirs");
        string[] listing = Scope.Exec("nft", "list ruleset").Split('\n', StringSplitOptions.TrimEntries);
        using (Assert.EnterMultipleScope())
        {
            for (int i = 0; i < cases.Length; i++)
            {
                Assert.That(ours[i].Expressions, Is.EqualTo(theirs[i].Expressions), cases[i].Nft);
                Assert.That(ours[i].Expressions, Is.EqualTo(meant[i].Expressions).And.None.InstanceOf<NfExpression.Unknown>(), cases[i].Nft);
            }

            Assert.That(Listed("ours"), Is.EqualTo(Listed("theirs")).And.Length.EqualTo(cases.Length));
        }

        string[] Listed(string chain) => [.. listing.SkipWhile(line => line != $"chain {chain} {{").Skip(1).TakeWhile(line => line != "}")];
    }
}
