using System.Text.Json.Serialization;

namespace SwarmNet.Features.Stopping;

/// <summary>Asks the leader to keep services of a stack stopped for as long as the client renews its lease.</summary>
/// <param name="Purpose">A word for <c>why</c>, such as "backup".</param>
/// <param name="Services">Their names.</param>
internal sealed record PauseRequest(string Purpose, List<string> Services)
{
    /// <summary>The status of the answer if the pause is over, or one of its services was started.</summary>
    public const int EndedStatus = 410;

    /// <summary>The status of the answer if another client has paused the stack.</summary>
    public const int TakenStatus = 423;

    public static TimeSpan Lease => TimeSpan.FromSeconds(30);
}

[JsonSerializable(typeof(PauseRequest))]
internal sealed partial class PauseRequestJson : JsonSerializerContext;
