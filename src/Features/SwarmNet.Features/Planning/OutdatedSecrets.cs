using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using SwarmNet.Features.Dependencies;
using SwarmNet.Manager.Files;

namespace SwarmNet.Features.Planning;

/// <summary>A checkout's file may still have a value that a rotation has replaced, which may be dead or leaked. Pure.</summary>
internal static class OutdatedSecrets
{
    private const int MaxRetired = 64;

    /// <summary>Notes in a service's clone the values that it loses with its next specification. They outlive their versions.</summary>
    public static void Retire(StoreView view, Service service, ServiceSpec next)
    {
        foreach (var reference in (service.Spec.Task.Container?.Secrets ?? []).Except(next.Task.Container?.Secrets ?? []))
        {
            if (view.Secrets.Get(reference.SecretId) is { } old && HashOf(service, reference.SecretName, old.Spec.Data) is var hash
                && !service.RetiredSecrets.Contains(hash))
            {
                service.RetiredSecrets.Add(hash);
            }
        }

        // A file that nobody updates has the first value.
        while (service.RetiredSecrets.Count > MaxRetired)
        {
            service.RetiredSecrets.RemoveAt(1);
        }
    }

    /// <summary>Whether a deployment asks for an earlier value of a secret whose current one a service has from a rotation.</summary>
    public static bool IsRotatedAway(StoreView view, StoredFile current, StoredFile wanted)
    {
        if (current.Value is not Secret || wanted.Data.Equals(current.Data))
        {
            return false;
        }

        // A rollback that undoes the rotation leaves the jobs with its value, so they count only if nothing else uses the secret.
        var users = view.Services.All.Where(service => current.IsNamedBy(service.Spec.Task)).ToList();
        var servers = users.Except(Migrations.Of(view, view.Services.All))
            .Where(service => service.JobStatus is null && Migrations.CompletedSlots(view, service) == 0).ToList();
        return (servers.Count > 0 ? servers : users).Exists(service =>
            service.RotatedFiles.Contains(current.Id) && StoredFile.IdsIn(service.Spec.Task).Contains(current.Id)
            && service.RetiredSecrets.Contains(HashOf(service, current.Annotations.Name, wanted.Data)));
    }

    private static ByteString HashOf(Service service, string name, ByteString value) =>
        ByteString.CopyFrom(HMACSHA256.HashData(Encoding.UTF8.GetBytes($"{service.Id} {name}"), value.Span), 0, 16);
}
