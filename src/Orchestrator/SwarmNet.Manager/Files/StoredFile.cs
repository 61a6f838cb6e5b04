using Google.Protobuf;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Files;

/// <summary>A secret or a config, stored or asked for: the two differ in little, and their generated messages share no interface.</summary>
public sealed class StoredFile
{
    private readonly Secret? _secret;
    private readonly Config? _config;

    /// <summary>Wraps a secret, without copying it.</summary>
    public StoredFile(Secret secret) => _secret = secret;

    /// <summary>Wraps a config, without copying it.</summary>
    public StoredFile(Config config) => _config = config;

    /// <summary><c>secret</c> or <c>config</c>.</summary>
    public string Kind => _secret is null ? "config" : "secret";

    /// <summary>Empty before it is stored.</summary>
    public string Id => StoreObject.Id(Value);

    /// <summary>Name and labels.</summary>
    public Annotations Annotations => (_secret is null ? _config!.Spec.Annotations : _secret.Spec.Annotations) ?? new Annotations();

    /// <summary>The content.</summary>
    public ByteString Data => _secret is null ? _config!.Spec.Data : _secret.Spec.Data;

    /// <summary>What expands the content for each task; null for nothing.</summary>
    public Driver? Templating => (_secret is null ? _config!.Spec.Templating : _secret.Spec.Templating) is { Name.Length: > 0 } driver ? driver : null;

    /// <summary>The log index of its last change, which an update must name.</summary>
    public ulong Index => StoreObject.Version(Value);

    /// <summary>Which version of its name it is, from 1.</summary>
    public ulong Number => Lineage.Predecessors + 1;

    /// <summary>A newer version has taken its name.</summary>
    public bool IsSuperseded => Lineage.FormerName.Length > 0;

    /// <summary>Ids of the services that have yet to move to it.</summary>
    public IReadOnlyList<string> Moving => Lineage.Moving;

    internal IMessage Value => (IMessage?)_secret ?? _config!;

    internal FileLineage Lineage => StoreObject.Meta(Value)?.File ?? new FileLineage();

    /// <summary>Null for anything but a secret or a config.</summary>
    public static StoredFile? Of(IMessage? value) => value switch
    {
        Secret { Spec: not null } secret => new(secret),
        Config { Spec: not null } config => new(config),
        _ => null,
    };

    /// <summary>The stored one of this kind that has the name, whatever its case; or null.</summary>
    public StoredFile? FindByName(StoreView view, string name) => Of(_secret is null ? view.Configs.FindByName(name) : view.Secrets.FindByName(name));

    /// <summary>Whether tasks ask for it by its name, in this version or an earlier one.</summary>
    public bool IsNamedBy(TaskSpec? task) => task?.Container is { } container && (_secret is null
        ? container.Configs.Any(reference => reference.ConfigName == Annotations.Name)
        : container.Secrets.Any(reference => reference.SecretName == Annotations.Name));

    internal static IEnumerable<StoredFile> All(StoreView view) => view.Secrets.All.Concat<IMessage>(view.Configs.All).Select(Of).OfType<StoredFile>();

    /// <summary>Ids of all secrets and configs that tasks get.</summary>
    internal static IEnumerable<string> IdsIn(TaskSpec? task) => task?.Container is { } container
        ? container.Secrets.Select(reference => reference.SecretId).Concat(container.Configs.Select(reference => reference.ConfigId))
        : [];

    internal StoredFile? Get(StoreView view, string id) => Of(_secret is null ? view.Configs.Get(id) : view.Secrets.Get(id));

    /// <summary>Specifications go on calling a superseded version by the name that it had.</summary>
    internal bool IsCalled(string name) => name == Annotations.Name || (IsSuperseded && name == Lineage.FormerName);

    /// <summary>A copy to change, with another id, content or lineage where one is given.</summary>
    internal StoredFile With(string? id = null, ByteString? data = null, FileLineage? lineage = null)
    {
        var copy = _secret is null ? new StoredFile(_config!.Clone()) : new StoredFile(_secret.Clone());
        if (copy._secret is { } secret)
        {
            (secret.Id, secret.Spec.Data) = (id ?? Id, data ?? Data);
        }
        else
        {
            (copy._config!.Id, copy._config.Spec.Data) = (id ?? Id, data ?? Data);
        }

        if (lineage is not null)
        {
            StoreObject.EnsureMeta(copy.Value).File = lineage;
        }

        return copy;
    }

    /// <summary>Makes all references to its name lead to this version.</summary>
    internal void PutInto(ContainerSpec container)
    {
        foreach (var reference in container.Secrets.Where(reference => _secret is not null && reference.SecretName == Annotations.Name))
        {
            reference.SecretId = Id;
        }

        foreach (var reference in container.Configs.Where(reference => _config is not null && reference.ConfigName == Annotations.Name))
        {
            if (container.Privileges?.CredentialSpec is { } credential && credential.Config == reference.ConfigId)
            {
                credential.Config = Id;
            }

            reference.ConfigId = Id;
        }
    }

    /// <summary>Names of the services that move to this version, sorted.</summary>
    internal List<string> MovingNames(StoreView view) =>
        [.. Moving.Select(id => view.Services.Get(id)?.Spec.Annotations.Name).OfType<string>().Order(StringComparer.Ordinal)];
}
