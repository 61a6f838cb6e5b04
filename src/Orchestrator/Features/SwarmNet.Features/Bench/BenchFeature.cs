namespace SwarmNet.Features.Bench;

/// <summary><c>swarm bench</c>. A run removes its own services and networks; the leader removes those of a run that could not.</summary>
internal sealed class BenchFeature : ManagerFeature
{
    public override IEnumerable<IReconciler> Reconcilers() => [new BenchReaper()];
}
