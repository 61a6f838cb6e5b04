using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.HealthChecks;

/// <summary>A container has one health check. The engine makes those that a label asks for.</summary>
internal sealed class HealthChecksFeature : ExplainingFeature
{
    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("health-");

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now) =>
        CheckWarnings.Of(view, service, withPublished: false);

    /// <summary>Whether the specification has a health check. The managers do not know that of an image.</summary>
    public static bool HasCheck(ServiceSpec spec) => ChecksIn(spec.Task?.Container).Count > 0;

    public override void Prepare(ServiceSpec spec)
    {
        if (ChecksIn(spec.Task?.Container) is { Count: > 1 } checks)
        {
            throw Refuse.Invalid($"a service has one health check, and this one has {string.Join(" and ", checks)}: remove all but one");
        }
    }

    private static List<string> ChecksIn(ContainerSpec? container) =>
    [
        .. new[] { KnownLabels.HealthHttp, KnownLabels.HealthTcp }.Where(label => label.TextIn(container?.Labels) is not null)
            .Select(label => $"the label {label}"),
        .. container?.Healthcheck?.Test is [not "NONE", ..] ? ["a command"] : (string[])[],
    ];
}
