using SwarmNet.Manager.Files;

namespace SwarmNet.Features.Files;

/// <summary>The upkeep of versions of secrets and configs.</summary>
internal sealed class FilesFeature : ManagerFeature
{
    /// <summary>Names of the services that move to a new version, sorted.</summary>
    public static List<string> Moves(StoreView view, StoredFile file) =>
        [.. file.Moving.Select(id => view.Services.Get(id)?.Spec.Annotations.Name).OfType<string>().Order(StringComparer.Ordinal)];

    public override IEnumerable<IReconciler> Reconcilers() => [new FileReconciler()];
}
