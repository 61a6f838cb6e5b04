namespace SwarmNet.Gossip.Simulator;

/// <summary>What is done to a pool, and what is counted meanwhile. Times are virtual seconds.</summary>
internal static class Experiments
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(10);

    /// <summary>For each member and second.</summary>
    public static double Bytes(this SimulatedPool pool, double seconds)
    {
        var before = pool.Bytes;
        pool.Run(TimeSpan.FromSeconds(seconds));
        return (pool.Bytes - before) / seconds / pool.Running.Count();
    }

    /// <summary>Until 99.99 % know a member's new metadata.</summary>
    public static double Update(this SimulatedPool pool)
    {
        var node = pool.Any();
        node.Run(core => core.Membership.SetMeta(BitConverter.GetBytes(pool.Now.Ticks)));
        return pool.UntilKnown(node, MemberEventKind.Changed, 0.9999);
    }

    /// <summary>From a member's end until all have declared it dead.</summary>
    public static double Death(this SimulatedPool pool)
    {
        var node = pool.Any();
        node.IsStopped = true;
        return pool.UntilKnown(node, MemberEventKind.Failed, 1);
    }

    /// <summary>Each second one joins, and one leaves or dies. From the last of them until all agree.</summary>
    public static double Churn(this SimulatedPool pool, int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            var gone = pool.Any();
            gone.IsStopped = second % 2 == 0;
            gone.Run(core => core.Membership.Leave());
            var seed = pool.Any();
            pool.Start().Join(seed);
            pool.Run(TimeSpan.FromSeconds(1));
            gone.IsStopped = true;
        }

        return pool.UntilAgreed();
    }

    /// <summary>Some are cut off for a time, and then ask their seed again. From then until all agree.</summary>
    public static double Partition(this SimulatedPool pool, int members, double seconds)
    {
        var few = pool.Running.Take(members).ToHashSet();
        pool.IsCut = (one, other) => few.Contains(one) != few.Contains(other);
        pool.Run(TimeSpan.FromSeconds(seconds));
        pool.IsCut = null;
        few.ToList().ForEach(node => node.Join(pool.Running.Last()));
        return pool.UntilAgreed();
    }

    /// <summary>
    /// The Lifeguard paper's interval experiment: some members are blocked together, again and again, with 64 ms between. Counts how often a healthy member
    /// was suspected, and how often declared dead, by anybody: once for each of its incarnations.
    /// </summary>
    public static (int Suspected, int Failed) FalseAccusations(this SimulatedPool pool, int slow, double blockedSeconds, double seconds)
    {
        var blocked = pool.Running.Take(slow).ToDictionary(node => node.Self.Key);
        HashSet<(MemberEventKind Kind, ulong Key, uint Incarnation)> seen = [];
        pool.Changed += (observer, change) => _ = blocked.ContainsKey(change.Member.Key) || seen.Add((change.Kind, change.Member.Key, change.Member.Incarnation));
        for (var end = pool.Now + TimeSpan.FromSeconds(seconds); pool.Now < end; pool.Run(TimeSpan.FromSeconds(blockedSeconds + 0.064)))
        {
            blocked.Values.ToList().ForEach(node => node.BlockedUntil = pool.Now + TimeSpan.FromSeconds(blockedSeconds));
        }

        return (seen.Count(one => one.Kind == MemberEventKind.Suspected), seen.Count(one => one.Kind == MemberEventKind.Failed));
    }

    /// <summary>Until each has exactly those as live that run, at their present incarnations.</summary>
    public static double UntilAgreed(this SimulatedPool pool)
    {
        var running = pool.Running.ToList();
        var first = running[0].Members;
        return pool.RunUntil(() => first.LiveCount == running.Count && running.TrueForAll(node => node.Members.Digest == first.Digest), s_limit, "all agree").TotalSeconds;
    }

    /// <summary>The model behind Serf's convergence simulator: in each round, each who knows tells so many at random. Seconds to 99.99 %.</summary>
    public static double PublishedCurve(int members, double loss)
    {
        var rounds = 0;
        for (var share = 1.0 / members; share < 0.9999; rounds++)
        {
            share += (1 - share) * (1 - Math.Exp(-GossipProfile.Lan.GossipNodes * (1 - loss) * share));
        }

        return rounds * GossipProfile.Lan.GossipInterval.TotalSeconds;
    }

    private static SimulatedNode Any(this SimulatedPool pool) => pool.Random.GetItems([.. pool.Running.Where(node => node.Self.IsLive && node.Members.Count > 1)], 1)[0];

    private static double UntilKnown(this SimulatedPool pool, SimulatedNode subject, MemberEventKind kind, double share)
    {
        HashSet<SimulatedNode> knowing = [];
        var wanted = share * pool.Running.Count(node => node != subject);
        pool.Changed += Note;
        var time = pool.RunUntil(() => knowing.Count >= wanted, s_limit, $"all hear: {kind}");
        pool.Changed -= Note;
        return time.TotalSeconds;

        void Note(SimulatedNode node, MemberEvent change) => _ = change.Kind == kind && change.Member.Key == subject.Self.Key && knowing.Add(node);
    }
}
