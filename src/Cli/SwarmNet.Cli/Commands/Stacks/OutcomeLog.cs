namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Chooses what a log gets of a wait: each service's outcome, and now and then what a slow one waits for. Pure.</summary>
internal sealed class OutcomeLog(IEnumerable<string> changedIds)
{
    private static readonly TimeSpan s_longWait = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, (string Text, TimeSpan At)> _shown = changedIds.ToDictionary(id => id, _ => ("", TimeSpan.Zero));

    public bool Takes(string id, Verdict verdict, TimeSpan elapsed)
    {
        var isFollowed = _shown.TryGetValue(id, out var last);
        var isDue = verdict.Standing switch
        {
            Standing.Done => isFollowed,
            Standing.Failed => true,
            _ => elapsed - last.At >= s_longWait,
        };
        if (!isDue || verdict.Text == last.Text)
        {
            return false;
        }

        _shown[id] = (verdict.Text, elapsed);
        return true;
    }
}
