using SwarmNet.Features.Dependencies;
using SwarmNet.Manager.Files;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Deployments;

/// <summary>A request to give a stack's services the newest version of a secret or config, or to complete that. Pure.</summary>
/// <param name="Id">The version.</param>
internal sealed record StackRotation(string Id)
{
    /// <exception cref="ApiException">The version is not the newest, or the stack does not use it.</exception>
    public DeploymentOrder Plan(StackState stack, DateTimeOffset now)
    {
        var file = StoredFile.Of(stack.View.Secrets.Get(Id)) ?? StoredFile.Of(stack.View.Configs.Get(Id));
        var users = stack.Services.FindAll(service => file?.IsNamedBy(service.Spec.Task) == true);
        if (file is null || file.IsSuperseded || users.Count == 0)
        {
            throw new ApiException(400, $"{Id} is not the newest version of a secret or config that the stack {stack.Name} uses");
        }

        var withdrawn = users.FindAll(user => IsWithdrawnMigration(stack, user));
        users = withdrawn.Count < users.Count ? [.. users.Except(withdrawn)] : throw new ApiException(
            400, $"only {NameOf(users[0])} uses it, whose version is not that of the release which runs: deploy the stack instead");

        // A service has more dependencies than any of those, so this puts it after them.
        var ordered = users.OrderBy(user => users.Count(other => DependenciesFeature.DependsOn(stack.View, user.Spec, NameOf(other))))
            .ThenBy(NameOf, StringComparer.Ordinal);
        return new([.. ordered.Select(service => OrderFor(stack, service, file, now))], [])
        {
            Rotation = new() { Kind = file.Kind, Name = file.Annotations.Name, Id = Id },
            Project = stack.Latest?.Project?.Clone(),
            Notes = withdrawn.ConvertAll(job =>
                $"Leaving {NameOf(job)} as it is until the next deployment, because its version is not that of the release which runs"),
        };
    }

    private static string NameOf(Service service) => service.Spec.Annotations.Name;

    /// <summary>No rollback undoes a migration, and with a new file it would run a failed or withdrawn version again.</summary>
    private static bool IsWithdrawnMigration(StackState stack, Service service)
    {
        var release = stack.Records.FindLast(record => record is { Rotation: null, Outcome: DeploymentRecord.Types.Outcome.Succeeded });
        if (service.JobStatus is not null || !stack.IsJob(service) || release is null)
        {
            return false;
        }

        while (release is { RollbackTo: > 0 and var target })
        {
            release = stack.Records.Find(record => record.Number == target);
        }

        var version = ServiceRevision.WithoutVersions(service.Spec);
        return release?.Services.Any(member => member.Spec.Annotations.Name == NameOf(service)
            && DeploymentJudge.IsSameVersion(ServiceRevision.WithoutVersions(member.Spec), version)) != true;
    }

    private static ServiceOrder OrderFor(StackState stack, Service service, StoredFile file, DateTimeOffset now)
    {
        var spec = service.Spec.Clone();
        file.PutInto(spec.Task.Container);

        // Sending the same version again resumes a paused update, and repeats a failed migration.
        var hasFailed = service.JobStatus is null
            && (service.UpdateStatus?.State == State.UpdatePaused || AwaitedJobs.HasFailed(stack.View, service, now));
        return new(NameOf(service), service.Meta.Version.Index, hasFailed || !spec.Equals(service.Spec) ? spec : null);
    }
}
