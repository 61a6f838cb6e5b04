using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Identities;

/// <summary>Where each <see cref="ServiceIdentity"/> is stored: on an internal secret, which earlier releases keep and hide.</summary>
internal static class IdentityRecords
{
    /// <summary>Further replicas pass their names on from task to task only.</summary>
    public const int MaxReplicas = 200;

    // No generated ID, and no name that a client can choose, has a colon.
    private const string Prefix = "identity:";

    public static IEnumerable<Secret> All(StoreView view) => view.Secrets.WithIdPrefix(Prefix).Where(secret => secret.Identity is not null);

    public static IEnumerable<ServiceIdentity> OfStack(StoreView view, string stack) =>
        view.Secrets.WithIdPrefix(Prefix + Digest(stack)).Select(secret => secret.Identity).OfType<ServiceIdentity>();

    public static ServiceIdentity? Find(StoreView view, string stack, string service) => view.Secrets.Get(IdOf(stack, service))?.Identity;

    /// <summary>A service's own record, or else that of its former name.</summary>
    public static ServiceIdentity? Of(StoreView view, Service service) => Find(view, StackOf(service), service.Spec.Annotations.Name)
        ?? (service.FormerName.Length > 0 ? Find(view, StackOf(service), service.FormerName) : null);

    public static string StackOf(Service service) => service.Spec.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel, "");

    /// <summary>Creates or replaces a record.</summary>
    public static void Put(StoreTransaction transaction, ServiceIdentity record)
    {
        var id = IdOf(record.Stack, record.Service);
        if (transaction.View.Secrets.Get(id) is { } stored)
        {
            transaction.Update(new Secret(stored) { Identity = record });
            return;
        }

        // A secret without data counts as damaged.
        var spec = new SecretSpec { Annotations = new() { Name = id }, Data = ByteString.CopyFromUtf8("-") };
        transaction.Create(new Secret { Id = id, Spec = spec, Internal = true, Identity = record });
    }

    public static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 12);

    private static string IdOf(string stack, string service) => $"{Prefix}{Digest(stack)}:{Digest(service)}";
}
