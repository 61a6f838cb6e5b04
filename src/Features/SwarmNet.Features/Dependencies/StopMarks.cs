namespace SwarmNet.Features.Dependencies;

/// <summary>The words in a service's history that tell why it is stopped.</summary>
internal static class StopMarks
{
    public const string Stopped = "Stopped";

    /// <summary>Marks the creation of a service that a restore leaves stopped, because it had finished.</summary>
    public const string Finished = "Finished";

    /// <summary>Marks the stop of a service that a restored archive lacks.</summary>
    public const string LeftOut = "LeftOut";

    /// <summary>Whether a service is stopped only so that its work is not done twice.</summary>
    public static bool IsLeftFinished(Service service) => CauseOf(service) == Finished;

    /// <summary>Whether a service is stopped only until a deployment has it again.</summary>
    public static bool IsLeftOut(Service service) => CauseOf(service) == LeftOut;

    private static string? CauseOf(Service service) => service.IsStopped()
        ? service.History.SelectMany(change => change.Fields).LastOrDefault(field => field is Stopped or Finished or LeftOut)
        : null;
}
