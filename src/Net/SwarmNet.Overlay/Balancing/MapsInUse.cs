namespace SwarmNet.Overlay.Balancing;

/// <summary>Which of the maps of <see cref="BalanceSets"/> have something to say. An empty one costs a new flow nearly as much as a full one.</summary>
/// <param name="Ways">A bit for each of the codec's ways by which a frontend is found.</param>
/// <param name="Timeouts">A frontend has timeouts of its own.</param>
/// <param name="Remember">A frontend remembers its clients.</param>
internal readonly record struct MapsInUse(int Ways, bool Timeouts, bool Remember)
{
    /// <summary>Of all frontends, as they are once <paramref name="plan"/> is carried out.</summary>
    public static MapsInUse Of(FrontendCodec codec, IReadOnlyDictionary<ulong, FrontendState> current, BalancePlan? plan = null)
    {
        MapsInUse used = default;
        foreach ((ulong frontend, FrontendState state) in current)
        {
            Add(frontend, plan is not null && plan.Result.ContainsKey(frontend) ? null : state);
        }

        foreach ((ulong frontend, FrontendState? state) in plan?.Result ?? [])
        {
            Add(frontend, state);
        }

        return used;

        void Add(ulong frontend, FrontendState? state)
        {
            if (state is not null)
            {
                used = new(used.Ways | (1 << codec.WayOf(frontend)), used.Timeouts || state.Timeouts != default, used.Remember || state.Walk.StickySeconds > 0);
            }
        }
    }

    public bool Has(int way) => (Ways & (1 << way)) != 0;
}
