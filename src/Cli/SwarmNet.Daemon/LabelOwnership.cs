using Google.Protobuf;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>Refuses the labels of features that the daemon lacks, and checks the values of labels that the registry lacks.</summary>
internal sealed class LabelOwnership : ManagerFeature
{
    private readonly List<LabelDefinition> _absent;
    private readonly List<LabelDefinition> _unregistered;

    public LabelOwnership(IEnumerable<ManagerFeature> features)
    {
        var present = features.SelectMany(feature => feature.Labels).ToList();
        _absent = [.. CoreLabels.Others.Except(present)];
        _unregistered = [.. present.Except(KnownLabels.All)];
    }

    public override void Prepare(ServiceSpec spec)
    {
        Check(spec.Annotations?.Labels);
        Check(spec.Task?.Container?.Labels);
    }

    public override void Prepare(Cluster cluster) => Check(cluster.Spec?.Annotations?.Labels);

    public override void CheckChange(StoreView view, IMessage? before, IMessage? after)
    {
        Check((after as Network)?.Spec?.Annotations?.Labels);
        Check((after as Node)?.Spec?.Annotations?.Labels);
    }

    private void Check(IDictionary<string, string>? labels)
    {
        if (_absent.Find(label => label.TextIn(labels) is not null) is { } absent)
        {
            throw new FormatException($"the label {absent} belongs to a feature that this daemon was built without: remove the label");
        }

        foreach (var label in _unregistered)
        {
            if (label.TextIn(labels) is { } text && !label.Accepts(text))
            {
                throw LabelDefinition.Wrong(label.Name, text, label.Expected);
            }
        }
    }
}
