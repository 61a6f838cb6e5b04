namespace SwarmNet.Netlink.NfTables;

/// <summary>What the rule under construction has found out about the packet so far (nft's "protocol context"). One for each batch.</summary>
internal sealed class NfRuleContext
{
    /// <summary>The chain of the rule; null when none is under construction.</summary>
    public string? Chain { get; private set; }

    /// <summary>Of the rule's table.</summary>
    public NfFamily Family { get; private set; }

    /// <summary>Ip, Ip6 or Arp, by the table or by a test.</summary>
    public NfFamily? Network { get; set; }

    /// <summary>IP protocol number, by a test.</summary>
    public byte? Transport { get; set; }

    /// <summary>The protocol is one of a set: whoever fills the set answers for its having ports.</summary>
    public bool TransportIsInSet { get; set; }

    public bool IsEthernet { get; set; }

    /// <summary>A <c>Not</c> waits for its match.</summary>
    public bool IsNegated { get; set; }

    public void Open(NfFamily family, string chain)
    {
        (Chain, Family) = (chain, family);
        Network = family is NfFamily.Ip or NfFamily.Ip6 or NfFamily.Arp ? family : null;
        IsEthernet = family == NfFamily.Bridge;
        (Transport, TransportIsInSet, IsNegated) = (null, false, false);
    }

    public void Close() => Chain = null;

    /// <summary>How the match that is being written compares; uses up a <c>Not</c>.</summary>
    public NfCompare TakeComparison()
    {
        bool negated = IsNegated;
        IsNegated = false;
        return negated ? NfCompare.NotEqual : NfCompare.Equal;
    }

    /// <summary>Before each expression, and at the end of a rule.</summary>
    public void RequireWritable()
    {
        if (Chain is null)
        {
            throw new InvalidOperationException("The rule is finished: a verdict or End is its last word. Start another by AddRule.");
        }

        if (IsNegated)
        {
            throw Mistake("has a Not before something that is no match: put it before a word such as SourceIn or DestinationPort");
        }
    }

    /// <summary>Before anything that is not a part of the rule.</summary>
    public void RequireFinished()
    {
        if (Chain is not null)
        {
            throw Mistake("is not finished: end it by a verdict or End, or Clear the batch");
        }
    }

    public void RequirePorts()
    {
        // TCP, UDP, DCCP, SCTP, UDP-Lite
        if (Transport is not (6 or 17 or 33 or 132 or 136) && !(Transport is null && TransportIsInSet))
        {
            throw Mistake("names a port, but no protocol that has ports: say Tcp, Udp or Sctp first");
        }
    }

    /// <summary>Refuses what contradicts the table or an earlier word.</summary>
    public void RequirePossible(NfFamily network)
    {
        if ((Network ?? network) != network || (Family, network) is (NfFamily.Inet, NfFamily.Arp))
        {
            throw Mistake($"sees only {NfErrorText.FamilyName((byte)(Network ?? Family))} packets, so nothing of "
                + $"{NfErrorText.FamilyName((byte)network)} can apply: write one rule for each, in a table that sees both");
        }
    }

    public InvalidOperationException Mistake(string what) => new($"The rule for chain {Chain} {what}.");
}
