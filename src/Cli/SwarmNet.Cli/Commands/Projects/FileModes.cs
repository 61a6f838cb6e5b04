using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using FileEntry = SwarmNet.Protocol.FileEntry;
using ProjectRecord = SwarmNet.Protocol.ProjectRecord;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Compose mounts the file of a secret or config, so a container sees that file's owner and mode. This gives them to the stack's
/// references, except to those for which the files state <c>uid</c>, <c>gid</c> or <c>mode</c>.
/// </summary>
/// <param name="model">The project that the stack was made of.</param>
/// <param name="stack">Its stack.</param>
internal sealed class FileModes(ProjectModel model, StackSpec stack)
{
    private const int PermissionBits = 0b111_111_111;

    private List<Use> Uses => field ??=
    [
        .. from service in model.Services
           from spec in stack.Services.Where(one => one.Name == Grammar.ProjectNames.OfService(stack.Name, service.Key))
           from kind in (string[])["secrets", "configs"]
           let files = kind == "secrets" ? model.Secrets : model.Configs
           from use in kind == "secrets" ? service.Value.Secrets : service.Value.Configs
           where use is { Uid: null, Gid: null, Mode: null }
           let file = Describe($"{kind}.{use.Source}", files.GetValueOrDefault(use.Source)?.File)
           where file is not null
           select new Use(spec, kind, use.Target ?? use.Source, file),
    ];

    /// <summary>The files as the checkout has them, each named like <c>secrets.key</c>.</summary>
    public List<FileEntry> Local => [.. Uses.Select(use => use.File).Distinct()];

    /// <summary>Applies the rules of <see cref="Permissions"/>, and writes the outcome into the references and the record.</summary>
    public void Plan(ProjectPlan plan, IReadOnlyDictionary<string, ServiceSpec> running, ProjectRecord record)
    {
        var (earlier, local) = (plan.Swarm.Record, Local);
        var permissions = new Permissions(earlier.SecretCheckouts, record.Origin.CheckoutId);

        // An earlier release has recorded nothing but the references.
        var referenced = Uses.Select(use => running.GetValueOrDefault(use.Service.Name!) is { } spec && SpecParts.IsOfUp(spec)
            && earlier.SecretCheckouts.Count == 0 ? Read(use with { Service = spec }) : null);
        var deployed = earlier.SecretFiles.UnionBy(referenced.OfType<FileEntry>(), entry => entry.Path).ToDictionary(entry => entry.Path);
        var files = plan.Choices.SendsPermissions ? local : permissions.Apply(local, deployed, _ => Tracking.Unknown);
        plan.Notes.OtherPermissions.AddRange(files.Except(local).Select(entry => entry.Path));
        record.SecretFiles.AddRange(files.UnionBy(plan.Choices.Prunes ? [] : earlier.SecretFiles, entry => entry.Path));
        record.SecretCheckouts.AddRange(local.Count > 0 ? permissions.Remember(local) : earlier.SecretCheckouts);
        Apply(files);
    }

    public void Apply(List<FileEntry> files)
    {
        foreach (var use in Uses)
        {
            var entry = files.First(file => file.Path == use.File.Path);
            var wanted = ($"{entry.Uid}", $"{entry.Gid}", entry.Mode);
            if (use.Secret is { } secret)
            {
                (secret.UID, secret.GID, secret.Mode) = wanted;
            }
            else if (use.Config is { } config)
            {
                (config.UID, config.GID, config.Mode) = wanted;
            }
        }
    }

    private static FileEntry? Describe(string name, string? path)
    {
        if (path is null || !File.Exists(SourceFiles.Followed(path)))
        {
            return null;
        }

        var target = ProjectPath.Resolve(path);
        return SourceFiles.Current.StatusOf(target) is { IsRegular: true } status
            ? new() { Path = name, Uid = status.Uid, Gid = status.Gid, Mode = (uint)status.Mode & PermissionBits }
            : null;
    }

    private static FileEntry? Read(Use use) =>
        uint.TryParse(use.Secret?.UID ?? use.Config?.UID, CultureInfo.InvariantCulture, out var uid)
        && uint.TryParse(use.Secret?.GID ?? use.Config?.GID, CultureInfo.InvariantCulture, out var gid)
            ? new(use.File) { Uid = uid, Gid = gid, Mode = use.Secret?.Mode ?? use.Config!.Mode }
            : null;

    private sealed record Use(ServiceSpec Service, string Kind, string Target, FileEntry File)
    {
        public SecretReferenceFileTarget? Secret => SpecParts.ContainerOf(Service).Secrets?.Select(secret => secret.File)
            .FirstOrDefault(file => Kind == "secrets" && file?.Name == Target);

        public ConfigReferenceFileTarget? Config => SpecParts.ContainerOf(Service).Configs?.Select(config => config.File)
            .FirstOrDefault(file => Kind == "configs" && file?.Name == Target);
    }
}
