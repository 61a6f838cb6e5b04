using SwarmNet.Features.Diagnostics.Doctor;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>A feature that adds reasons to <c>why</c>, or findings to <c>doctor</c>.</summary>
internal abstract class ExplainingFeature : DaemonFeature
{
    public static IEnumerable<Reason> Collect(StoreView view, Func<ExplainingFeature, IEnumerable<Reason>> explain) =>
        view.Features.OfType<ExplainingFeature>().SelectMany(explain);

    /// <summary>Trouble that no node, network or service shows.</summary>
    public virtual IEnumerable<Reason> ExplainStacks(StoreView view) => [];

    public virtual IEnumerable<Reason> Explain(StoreView view, Node node, DateTimeOffset now) => [];

    public virtual IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now) => [];

    /// <summary>Why a task gets no node. Any reason replaces those of the scheduler's filters.</summary>
    public virtual IEnumerable<Reason> ExplainPending(
        StoreView view, string subject, SwarmTask task, PlacementReasons rules, DateTimeOffset now) => [];

    /// <summary>Why a task that is ready is not started.</summary>
    public virtual IEnumerable<Reason> ExplainWait(StoreView view, SwarmTask task, DateTimeOffset now) => [];

    /// <summary>The network's creator also gets these as a warning.</summary>
    public virtual IEnumerable<Reason> Explain(StoreView view, Network network) => [];

    /// <summary>What decides whether one service can connect to another on a network.</summary>
    public virtual IEnumerable<Reason> ExplainPath(StoreView view, Service client, Service server, Network network) => [];

    /// <summary>For a service of a plan. The view has all services as the plan leaves them.</summary>
    public virtual IEnumerable<string> WarnOfPlan(StoreView view, Service planned) => [];

    public virtual IEnumerable<Finding> Examine(StoreView view, DateTimeOffset now) => [];
}
