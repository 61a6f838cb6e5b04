namespace SwarmNet.Features.Files;

/// <summary>The upkeep of versions of secrets and configs.</summary>
internal sealed class FilesFeature : ManagerFeature
{
    public override IEnumerable<IReconciler> Reconcilers() => [new FileReconciler()];
}
