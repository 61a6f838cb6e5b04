using SwarmNet.Manager.Files;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

public sealed partial class ControlApi
{
    private const int SecretLimitBytes = 512_000;
    private const int ConfigLimitBytes = 1_024_000;

    /// <summary>Creates a secret. The stored object, data included.</summary>
    public Task<Secret> CreateSecretAsync(SecretSpec spec, CancellationToken cancellationToken) =>
        WriteAsync(transaction => (Secret)CreateFile(transaction, new(new Secret { Spec = spec })).Value, cancellationToken);

    /// <summary>Creates a config. The stored object.</summary>
    public Task<Config> CreateConfigAsync(ConfigSpec spec, CancellationToken cancellationToken) =>
        WriteAsync(transaction => (Config)CreateFile(transaction, new(new Config { Spec = spec })).Value, cancellationToken);

    /// <summary>Creates a secret or a config, and returns the stored object.</summary>
    public async Task<StoredFile> CreateFileAsync(StoredFile wanted, CancellationToken cancellationToken) =>
        StoredFile.Of(await WriteAsync(transaction => CreateFile(transaction, wanted).Value, cancellationToken))!;

    /// <summary>
    /// Replaces the labels of a secret or config; empty data counts as unchanged. Other data or templating makes a new version with a new id, and the services
    /// that use the name are updated to it, but for those whose ids are in <paramref name="keep"/>. The object as it was written: a new version's
    /// <see cref="StoredFile.Moving"/> are the services that have moved. Once it is stored they move even if this call fails.
    /// </summary>
    public async Task<StoredFile> UpdateFileAsync(string id, ulong version, StoredFile wanted, IEnumerable<string> keep, CancellationToken cancellationToken)
    {
        var kept = keep.ToHashSet(StringComparer.Ordinal);
        try
        {
            var file = await store.UpdateAsync(Admitted(transaction => UpdateFile(transaction, id, version, wanted, kept)), cancellationToken);
            for (var hasMore = file.Moving.Count > 0; hasMore;)
            {
                hasMore = await store.UpdateAsync(transaction => FileVersions.MoveSome(transaction, file), cancellationToken);
            }

            return file;
        }
        catch (StoreException e)
        {
            throw Translate(e);
        }
    }

    /// <summary>Removes a secret that no service uses, nor, if it is a superseded version, would roll back to. The removed object.</summary>
    public Task<Secret> RemoveSecretAsync(string id, CancellationToken cancellationToken) =>
        WriteAsync(transaction => (Secret)RemoveFile(transaction, new(new Secret { Id = id })).Value, cancellationToken);

    /// <summary>As <see cref="RemoveSecretAsync"/>, for a config.</summary>
    public Task<Config> RemoveConfigAsync(string id, CancellationToken cancellationToken) =>
        WriteAsync(transaction => (Config)RemoveFile(transaction, new(new Config { Id = id })).Value, cancellationToken);

    private StoredFile CreateFile(StoreTransaction transaction, StoredFile wanted)
    {
        CheckFile(wanted);
        var file = wanted.With(NewId());
        transaction.Create(file.Value);
        return file;
    }

    private StoredFile UpdateFile(StoreTransaction transaction, string id, ulong version, StoredFile wanted, HashSet<string> keep)
    {
        var current = wanted.Get(transaction.View, id) ?? throw Refuse.NotFound($"{wanted.Kind} {id} not found");

        // Before the data is compared: which refusal comes would tell whether a guess is right.
        Admission?.Invoke(transaction.View, current.Value, current.Value);
        CheckVersion(current.Value, version);
        if (wanted.Annotations.Name != current.Annotations.Name)
        {
            throw Refuse.Invalid($"{current.Kind} '{current.Annotations.Name}' cannot be renamed: only its labels, data and templating can be updated");
        }

        // Who sends only labels says nothing about templating.
        var (data, templating) = wanted.Data.IsEmpty ? (current.Data, wanted.Templating ?? current.Templating) : (wanted.Data, wanted.Templating);
        if (data.Equals(current.Data) && Equals(templating, current.Templating))
        {
            var file = current.With();
            file.Annotations.Labels.Clear();
            file.Annotations.Labels.Add(wanted.Annotations.Labels);
            FileVersions.Label(file);
            transaction.Update(file.Value, isSpecified: true);
            return file;
        }

        if (current.IsSuperseded)
        {
            throw Refuse.Invalid($"{current.Kind} '{current.Annotations.Name}' is an earlier version and keeps its data: update '{current.Lineage.FormerName}' instead");
        }

        var next = wanted.With(NewId(), data);
        CheckFile(next);
        return FileVersions.Supersede(transaction, current, next, keep);
    }

    private static StoredFile RemoveFile(StoreTransaction transaction, StoredFile meant)
    {
        var file = meant.Get(transaction.View, meant.Id) ?? throw Refuse.NotFound($"{meant.Kind} {meant.Id} not found");
        if (Users(service => service.Spec) is { Count: > 0 } users)
        {
            throw Refuse.Invalid(
                $"{file.Kind} '{file.Annotations.Name}' is in use by the following {(users.Count == 1 ? "service" : "services")}: {string.Join(", ", users)}");
        }

        if (file.IsSuperseded && Users(service => service.PreviousSpec) is { Count: > 0 } former)
        {
            throw Refuse.Invalid(
                $"{file.Kind} '{file.Annotations.Name}' is needed to roll back {string.Join(", ", former)}: one more update, such as 'swarm service update {former[0]}', frees it");
        }

        transaction.Remove(file.Value);
        return file;

        List<string> Users(Func<Service, ServiceSpec?> spec) =>
            [.. transaction.View.Services.All.Where(service => StoredFile.IdsIn(spec(service)?.Task).Contains(file.Id)).Select(service => service.Spec.Annotations.Name)];
    }

    private static void CheckFile(StoredFile file)
    {
        NameRules.CheckFileName(file.Annotations);
        if (file.Value is Secret { Spec.Driver: { } driver })
        {
            throw string.IsNullOrEmpty(driver.Name)
                ? Refuse.Invalid("secret driver must have a name")
                : Refuse.Unimplemented(
                    $"secret driver {driver.Name} is not supported, because only volume plugins are: "
                    + "have the vault's client pipe the value into 'swarm secret create NAME -', "
                    + "and later into 'swarm secret update NAME -', which rolls the services that use it");
        }

        var limitBytes = file.Value is Secret ? SecretLimitBytes : ConfigLimitBytes;
        if (file.Data.IsEmpty || file.Data.Length >= limitBytes)
        {
            throw Refuse.Invalid($"{file.Kind} data must be larger than 0 and less than {limitBytes} bytes");
        }
    }
}
