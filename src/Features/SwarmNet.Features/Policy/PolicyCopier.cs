using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Policy;

/// <summary>Keeps a service's rules on its tasks. After the service's removal, that is the only place where they are stored.</summary>
internal sealed class PolicyCopier()
    : LabelCopier(KnownLabels.AcceptFrom.Name, KnownLabels.EgressTo.Name, KnownLabels.EgressLimit.Name, KnownLabels.PolicyMode.Name);
