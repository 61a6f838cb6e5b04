using Fault = SwarmNet.Protocol.DeployedService.Types.Fault;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Deployments;

/// <summary>How a service, or one of its slots, stands in a deployment.</summary>
/// <param name="Fault">What is wrong, or will be at the deadline.</param>
/// <param name="Text">The same for people.</param>
/// <param name="Deadline">Until when it is waited for; null if it is decided.</param>
internal sealed record Verdict(Fault Fault, string Text, DateTimeOffset? Deadline = null)
{
    public static Verdict Done { get; } = new(Fault.None, "");

    public Outcome Outcome => Deadline is not null ? Outcome.Running : Fault switch
    {
        Fault.None => Outcome.Succeeded,
        Fault.Replaced or Fault.Removed or Fault.ReturnedWithOther => Outcome.Superseded,
        _ => Outcome.Failed,
    };

    /// <summary>It makes progress, and is waited for without a limit.</summary>
    public static Verdict Moving(string text) => new(Fault.None, text, DateTimeOffset.MaxValue);
}
