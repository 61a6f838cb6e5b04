namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>For how long requests have failed while both <c>why</c> and <c>doctor</c> were content. Time comes in as an argument.</summary>
internal sealed class BlindSpell
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    // Shorter failures are the rule during a fault, and asking the doctor would only load the hosts.
    private static readonly TimeSpan s_unasked = TimeSpan.FromSeconds(10);

    private TimeSpan? _since;

    /// <summary>The longest so far. It counts only up to a look at which both were content.</summary>
    public TimeSpan Longest { get; private set; }

    /// <param name="now">The time of this look.</param>
    /// <param name="hasFailures">Whether any request has failed since the last look.</param>
    /// <param name="areContent">Asks both.</param>
    public async Task LookAsync(TimeSpan now, bool hasFailures, Func<Task<bool>> areContent)
    {
        _since = hasFailures ? _since ?? now : null;
        if (now - _since is { } length && length >= s_unasked)
        {
            (_since, Longest) = await areContent() ? (_since, length > Longest ? length : Longest) : (null, Longest);
        }
    }
}
