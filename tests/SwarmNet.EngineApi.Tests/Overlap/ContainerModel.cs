namespace SwarmNet.Testing.Overlap;

internal enum Verb
{
    Start, Stop, SlowStop, Kill, Crash, Restart, SlowRestart, Pause, Unpause, Remove, ForceRemove, Prune, Rename, Update, Stat,
}

internal enum Policy { None, AutoRemove, Always }

internal enum Phase { Created, Running, Paused, Restarting, Exited, Removed }

/// <summary>A request with its outcome, and the times between which it must have taken effect.</summary>
internal sealed record Call(Verb Verb, string Outcome, long Sent, long Answered);

/// <summary>What a container does when it gets one request at a time.</summary>
/// <param name="Policy">What follows its exit.</param>
/// <param name="Phase">Its state.</param>
internal readonly record struct ContainerModel(Policy Policy, Phase Phase)
{
    /// <summary>Its restart policy is suspended.</summary>
    public bool IsStopped { get; init; }

    /// <summary>It got a signal at which it may exit by itself.</summary>
    public bool IsCrashing { get; init; }

    /// <summary>It has been started since it was last inspected.</summary>
    public bool IsFresh { get; init; }

    /// <summary>A bit for each stop that has signalled the process, and answers when that has ended.</summary>
    private int Stops { get; init; }

    /// <summary>What <c>inspect</c> shows.</summary>
    public string Shown => Phase == Phase.Removed ? "removed" : $"{Phase}{(IsFresh ? " anew" : "")}".ToLowerInvariant();

    private bool HasProcess => Phase is Phase.Running or Phase.Paused;

    private bool IsActive => HasProcess || Phase == Phase.Restarting;

    private ContainerModel Started => new(Policy, Phase.Running) { IsFresh = true };

    private ContainerModel Removed => new(Policy, Phase.Removed);

    private ContainerModel Ended => Policy == Policy.AutoRemove ? Removed : this with
    {
        Phase = Policy == Policy.Always && !IsStopped ? Phase.Restarting : Phase.Exited,
        IsCrashing = false,
        Stops = 0,
    };

    /// <summary>
    /// The states after every order of the calls that gives their outcomes, and in which a call that was answered precedes those that
    /// were sent later. There are none if the calls are not linearizable.
    /// </summary>
    public static HashSet<ContainerModel> After(IEnumerable<ContainerModel> before, IReadOnlyList<Call> calls)
    {
        var seen = before.Select(state => (State: state, Begun: 0)).ToHashSet();
        var open = new Stack<(ContainerModel State, int Begun)>(seen);
        while (open.TryPop(out var at))
        {
            var unfinished = calls.Where((_, index) => ((~at.Begun | at.State.Stops) >> index & 1) != 0).ToList();
            var steps = calls.Index()
                .Where(call => (at.Begun >> call.Index & 1) == 0 && unfinished.TrueForAll(other => other.Answered >= call.Item.Sent))
                .SelectMany(call => at.State.Apply(call.Item.Verb, 1 << call.Index).Where(result => result.Outcome == call.Item.Outcome)
                    .Select(result => (result.State, at.Begun | (1 << call.Index))));
            foreach (var next in steps.Concat(at.State.ByItself().Select(state => (state, at.Begun))).Where(seen.Add))
            {
                open.Push(next);
            }
        }

        return [.. seen.Where(at => at.Begun == (1 << calls.Count) - 1 && at.State.Stops == 0).Select(at => at.State)];
    }

    private IEnumerable<ContainerModel> ByItself()
    {
        if (HasProcess && (IsCrashing || Stops != 0))
        {
            yield return Ended;
        }

        if (Phase == Phase.Paused && Stops != 0)
        {
            // The end of a grace period resumes it.
            yield return this with { Phase = Phase.Running };
        }

        if (Phase == Phase.Restarting)
        {
            yield return Started;
        }
    }

    private IEnumerable<(string Outcome, ContainerModel State)> Apply(Verb verb, int bit)
    {
        if (verb is Verb.Pause or Verb.Unpause && HasProcess && (IsCrashing || Stops != 0))
        {
            // The process may be gone a moment before its end is on record.
            yield return ("409", this);
        }

        yield return verb switch
        {
            Verb.Prune => IsActive || Phase == Phase.Removed ? ("kept", this) : ("pruned", Removed),
            _ when Phase == Phase.Removed => ("404", this),
            Verb.Start => Phase == Phase.Paused ? ("409", this) : HasProcess ? ("304", this) : ("204", Started),
            Verb.Stop or Verb.SlowStop when HasProcess =>
                ("204", this with { Phase = Phase.Running, IsStopped = true, Stops = Stops | bit }),
            Verb.Stop or Verb.SlowStop or Verb.Kill when IsActive => ("204", (this with { IsStopped = true }).Ended),
            Verb.Stop or Verb.SlowStop => ("304", this),
            Verb.Crash when IsActive => ("204", this with { IsCrashing = HasProcess }),
            Verb.Restart or Verb.SlowRestart => ("204", Started),
            Verb.Pause when Phase == Phase.Running => ("204", this with { Phase = Phase.Paused }),
            Verb.Unpause when Phase == Phase.Paused => ("204", this with { Phase = Phase.Running }),
            Verb.Remove when !IsActive => ("204", Removed),
            Verb.ForceRemove => ("204", Removed),
            Verb.Rename => ("204", this),
            Verb.Update or Verb.Stat => ("200", this),
            _ => ("409", this),
        };
    }
}
