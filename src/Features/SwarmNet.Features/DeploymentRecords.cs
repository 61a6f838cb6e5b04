using Google.Protobuf;
using SwarmNet.Features.FileSets;

namespace SwarmNet.Features;

/// <summary>
/// Where the records of deployments are stored: each on an internal secret. Earlier releases cannot apply a new kind of object, but they
/// replicate, back up and hide such a secret. It has no stack's label, so no role but an admin's can change it there.
/// </summary>
internal static class DeploymentRecords
{
    /// <summary>Of what an unfinished restore is going to deploy.</summary>
    public const string PendingPrefix = "restore-part:";

    // No generated ID, and no name that a client can choose, has a colon.
    private const string Prefix = "deployment:";

    public static IEnumerable<DeploymentRecord> All(StoreView view) => WithPrefix(view, Prefix);

    /// <summary>A stack's records, oldest first.</summary>
    public static List<DeploymentRecord> Of(StoreView view, string stack) => [.. WithPrefix(view, PrefixOf(stack))];

    /// <summary>
    /// The specifications that a rollback may return to. Their images, secrets and configs must stay. Those of a removed stack name
    /// only a project's read-only files.
    /// </summary>
    public static IEnumerable<ServiceSpec> KeptSpecs(StoreView view) => WithPending(view)
        .SelectMany(record => record.Services).Select(service => service.Spec);

    /// <summary>The read-only files of the recorded projects, including those that are kept although no service mounts them.</summary>
    public static IEnumerable<FileSet> KeptFiles(StoreView view) =>
        from record in WithPending(view)
        from path in record.Project?.Paths ?? []
        where !path.IsWritable
        select FileSet.Of(record.Stack, path);

    /// <summary>Creates or replaces a record.</summary>
    public static void Put(StoreTransaction transaction, DeploymentRecord record)
    {
        var id = IdOf(record);
        if (transaction.View.Secrets.Get(id) is { } stored)
        {
            transaction.Update(new Secret(stored) { Deployment = record });
            return;
        }

        // A secret without data counts as damaged.
        transaction.Create(new Secret(InternalRecords.New(id, ByteString.CopyFromUtf8("-"))) { Deployment = record });
    }

    public static void Remove(StoreTransaction transaction, DeploymentRecord record) =>
        transaction.Remove(new Secret { Id = IdOf(record) });

    private static IEnumerable<DeploymentRecord> WithPrefix(StoreView view, string prefix) =>
        view.Secrets.WithIdPrefix(prefix).Select(secret => secret.Deployment).OfType<DeploymentRecord>();

    private static IEnumerable<DeploymentRecord> WithPending(StoreView view) => All(view).Concat(WithPrefix(view, PendingPrefix));

    private static string PrefixOf(string stack) => InternalRecords.KeyOf(Prefix, stack) + ":";

    private static string IdOf(DeploymentRecord record) => $"{PrefixOf(record.Stack)}{record.Number:d20}";
}
