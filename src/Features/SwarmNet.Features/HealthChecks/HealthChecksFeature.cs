using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.HealthChecks;

/// <summary>A container has one health check. The engine makes those that a label asks for.</summary>
internal sealed class HealthChecksFeature : ExplainingFeature
{
    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("health-");

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now) =>
        CheckWarnings.Of(view, service, withPublished: false);

    public override void Prepare(ServiceSpec spec)
    {
        var container = spec.Task?.Container;
        List<string> checks =
        [
            .. new[] { KnownLabels.HealthHttp, KnownLabels.HealthTcp }.Where(label => label.TextIn(container?.Labels) is not null)
                .Select(label => $"the label {label}"),
            .. container?.Healthcheck?.Test is [not "NONE", ..] ? ["a command"] : (string[])[],
        ];
        if (checks.Count > 1)
        {
            throw Refuse.Invalid($"a service has one health check, and this one has {string.Join(" and ", checks)}: remove all but one");
        }
    }
}
