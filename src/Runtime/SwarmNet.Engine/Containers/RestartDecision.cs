namespace SwarmNet.Engine.Containers;

/// <summary>What a restart policy comes to for a container that does not run. Pure; as in Docker (moby <c>restartmanager</c>).</summary>
internal static class RestartDecision
{
    private static readonly TimeSpan s_first = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_longest = TimeSpan.FromMinutes(1);

    /// <summary>When a container that has run for so long counts as sound, and waits no longer than the first time.</summary>
    private static readonly TimeSpan s_sound = TimeSpan.FromSeconds(10);

    /// <summary>How long to wait before it is started again after its end; null when it is not.</summary>
    public static TimeSpan? After(ContainerFile file)
    {
        var policy = file.Config.Host.RestartPolicy;

        // One that could not be started would not be the next time.
        if (file.IsStopped || file is { Error.Length: > 0, Restarts: 0, RestartDelay: null } || !(policy.Name switch
        {
            "always" or "unless-stopped" => true,
            "on-failure" => IsRetried(file),
            _ => false,
        }))
        {
            return null;
        }

        return file.FinishedAt - file.StartedAt >= s_sound ? s_first : Longer(file.RestartDelay ?? TimeSpan.Zero);
    }

    /// <summary>The pause after one that was not long enough.</summary>
    public static TimeSpan Longer(TimeSpan delay) => delay < s_first ? s_first : 2 * delay < s_longest ? 2 * delay : s_longest;

    /// <summary>Whether it is started when the engine is, after an end that no engine saw, or that was long ago.</summary>
    public static bool AtStart(ContainerFile file) => file.RanAt is not null && file.Config.Host.RestartPolicy.Name switch
    {
        "always" => true,
        "unless-stopped" => !file.IsStopped,
        "on-failure" => !file.IsStopped && IsRetried(file),
        _ => false,
    };

    private static bool IsRetried(ContainerFile file) =>
        file.ExitCode != 0 && file.Config.Host.RestartPolicy.MaximumRetryCount is var most && (most == 0 || file.Restarts < most);
}
