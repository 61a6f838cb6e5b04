using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Deployments;

/// <summary>The rollback of one service keeps the secrets that its stack's rollback would keep. Pure.</summary>
internal static class ServiceRollback
{
    /// <param name="view">Has the service as it was.</param>
    /// <param name="service">What is about to be stored.</param>
    /// <exception cref="ControlException">The rollback would only bring back such a secret.</exception>
    public static void KeepSecrets(StoreView view, Service service)
    {
        if (view.Services.Get(service.Id) is not { } before || !IsRollback(before, service)
            || StackState.NameOf(before.Spec) is not { } name)
        {
            return;
        }

        // What another client has changed since the last deployment returns as in Docker.
        var stack = new StackState(view, name);
        var recorded = stack.Latest?.Services.FirstOrDefault(member => member.Spec.Annotations.Name == before.Spec.Annotations.Name);
        if (recorded is null || !SecretsOf(recorded.Spec).SequenceEqual(SecretsOf(before.Spec))
            || new SecretVersions(stack).KeepNewer(service.Spec) is not [var secret, ..])
        {
            return;
        }

        if (DeploymentHistory.AreEqual(service.Spec, before.Spec))
        {
            throw Refuse.Precondition($"a rollback of {before.Spec.Annotations.Name} would only bring back the replaced value of the "
                + $"secret {secret}: if you want that, run `swarm stack rollback --old-secrets {name}`");
        }

        // Tasks of the previous version have the old secret, and must not pass for current.
        service.SpecVersion = service.Meta.Version.Clone();
    }

    public static IEnumerable<string> Warnings(Service before, Service after) => !IsRollback(before, after) ? []
        : SecretsOf(after.Spec).Except(SecretsOf(before.PreviousSpec))
            .Select(secret => $"the secret {secret.SecretName} keeps its newer version, because the older one may be dead or leaked");

    private static bool IsRollback(Service before, Service after) =>
        after.UpdateStatus?.State == State.UpdateRollbackStarted && before.PreviousSpec is not null
        && Equals(after.PreviousSpecVersion, before.SpecVersion) && before.Spec.Equals(after.PreviousSpec);

    private static IEnumerable<SecretReference> SecretsOf(ServiceSpec spec) => spec.Task.Container?.Secrets ?? [];
}
