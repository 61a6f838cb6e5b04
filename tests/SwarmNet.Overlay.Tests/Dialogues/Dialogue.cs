namespace SwarmNet.Overlay.Dialogues;

/// <summary>What the client's link does to a dialogue's packets. Each name is a set of client ports in <see cref="FaultyLink"/>.</summary>
[Flags]
internal enum Faults
{
    None = 0,
    Deaf = 1,
    Mute = 2,
    Lossy = 4,
    Repeating = 8,
}

internal enum Delay
{
    None,

    /// <summary>The sender waits.</summary>
    Pause,

    /// <summary>The receiver waits, so a large message fills its window.</summary>
    SlowReader,

    /// <summary>The link fails just before the message.</summary>
    Outage,
}

/// <summary>One message. Its sender may close its half of the connection right behind it.</summary>
internal sealed record Turn(bool IsOfClient, int Bytes, bool Closes = false, Delay Delay = Delay.None)
{
    public override string ToString() =>
        $"{(Delay == Delay.None ? "" : $"{Delay}, ")}{(IsOfClient ? "client" : "server")} {Bytes}{(Closes ? " FIN" : "")}";
}

/// <summary>What a client and a server do. If the last turn over TCP does not close, its receiver resets the connection.</summary>
internal sealed record Dialogue(bool IsTcp, Turn[] Turns, int DelaySeconds)
{
    /// <summary>The cases that release f0282135 loses.</summary>
    public static readonly Dialogue[] Known =
    [
        new(true, [new(true, 100), new(false, 100, true, Delay.Outage), new(true, 0, true)], 16),
        new(true, [new(true, 100, true), new(false, 5000, true, Delay.Outage)], 16),
        new(true, [new(true, 100, true), new(false, 100, true, Delay.Pause)], 15) { Exchanges = 3 },
        new(true, [new(true, 100, true), new(false, 100, true, Delay.Pause)], 15) { Link = Faults.Repeating },
    ];

    public Faults Link { get; init; }

    public Faults Outage { get; init; } = Faults.Deaf;

    /// <summary>Quick questions and answers before the turns. Hundreds of them bring a connection onto the fast path.</summary>
    public int Exchanges { get; init; }

    /// <summary>Whether the client plays it again from the same port, without delays.</summary>
    public bool ReusesPort { get; init; }

    public static Dialogue Generate(Random random, int longestDelay)
    {
        bool isTcp = random.Next(4) > 0;
        Faults link = Pick(Faults.None, Faults.None, Faults.Lossy, Faults.Repeating);
        int largest = !isTcp ? 9000 : link == Faults.Lossy ? 20_000 : 400_000;
        List<Turn> turns = [];
        bool? openSide = null;
        for (int left = random.Next(2, 6); left > 0; left--)
        {
            bool side = openSide ?? Pick(true, false);
            bool closes = isTcp && (openSide is null ? left > 1 && random.Next(left) < 2 : left == 1 && random.Next(5) > 0);
            turns.Add(new(side, Pick(8, 100, 1400, 5000, largest), closes));
            openSide = closes ? !side : openSide;
        }

        // Ends are where translations expire, so the last turn is delayed most often.
        int delayed = Pick(turns.Count - 1, random.Next(turns.Count));
        turns[delayed] = turns[delayed] with { Delay = Pick(Delay.Pause, Delay.SlowReader, Delay.Outage) };

        // Every NAT forgets a short UDP flow after 30 s. A balancer's is on the client's side of the outage, and the oracle's is not.
        int longest = isTcp ? longestDelay : Math.Min(longestDelay, 25);

        // Linux forgets a connection 30 s after a repeated FIN. In a longer outage, the round-trip time decides whether the next
        // retransmission is in time, with plain DNAT too: it is with a timeout of 200 ms, and is not with 250 ms.
        longest = turns[delayed].Delay == Delay.Outage ? Math.Min(longest, 27) : longest;
        return new(isTcp, [.. turns], link == Faults.Lossy ? 1 : Pick(1, 4, 12, 16, longest))
        {
            Link = link,
            Outage = Pick(Faults.Deaf, Faults.Mute, Faults.Deaf | Faults.Mute),
            Exchanges = Pick(0, 0, 0, 3, 3, isTcp && link == Faults.None ? 400 : 1),
            ReusesPort = random.Next(3) == 0,
        };

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
    }

    public override string ToString() => $"{(IsTcp ? "TCP" : "UDP")}, link {Link}, outage {Outage}, delay {DelaySeconds} s, "
        + $"{Exchanges} exchanges: {string.Join("; ", Turns.AsEnumerable())}{(ReusesPort ? "; again" : "")}";
}
