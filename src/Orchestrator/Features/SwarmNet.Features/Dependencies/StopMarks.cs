namespace SwarmNet.Features.Dependencies;

/// <summary>The words in a service's history that tell why it is stopped.</summary>
internal static class StopMarks
{
    public const string Stopped = "Stopped";

    /// <summary>Marks the creation of a service that a restore leaves stopped, because it had finished.</summary>
    public const string Finished = "Finished";

    /// <summary>Whether a service is stopped only so that its work is not done twice.</summary>
    public static bool IsLeftFinished(Service service) => service.IsStopped()
        && service.History.SelectMany(change => change.Fields).LastOrDefault(field => field is Stopped or Finished) == Finished;
}
