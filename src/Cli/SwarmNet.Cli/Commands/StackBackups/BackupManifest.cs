using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Features;
using SwarmNet.Features.Projects;
using SwarmNet.Features.StackBackups;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>Makes an archive's manifest of the leader's description: applies <c>--exclude</c>, and gives each part a folder.</summary>
internal sealed class BackupManifest(Invocation invocation, NodeRoute routes, BackupDescription described)
{
    private const int MaxFolderLength = 200;

    private readonly IReadOnlyList<string> _exclusions = invocation.Flags.List("exclude");
    private readonly string _stack = described.Stack;
    private readonly HashSet<string> _folders = [];

    /// <summary>The described volumes that the archive gets.</summary>
    public List<PlacedVolume> Included => described.Volumes.FindAll(volume => !IsExcluded(volume.Name));

    /// <summary>The volumes without a service, which the archive gets if their nodes can take a snapshot.</summary>
    public List<PlacedVolume> Unused => described.Unused.FindAll(volume => !IsExcluded(volume.Name));

    /// <summary>The data without a service that the leader knows to be out of reach, with the reasons.</summary>
    public IEnumerable<(string Name, string Reason)> LeftOut =>
        described.LeftOut.Where(one => !IsExcluded(one.Key)).Select(one => (one.Key, one.Value));

    /// <summary>Whether a user's word means a part of a stack. A volume also has its short name, or its path in the project.</summary>
    public static bool Means(string word, string stack, string name) => word.TrimEnd('/') is var text
        && (text == name.TrimEnd('/') || $"{stack}_{text}" == name || text == ProjectVolumeNames.PathOf(stack, name));

    public StackManifest Make()
    {
        var images = new BackupImages(invocation.Context.Client, routes.OwnId);
        described.Services.ForEach(service => images.Add(new Json(service.Spec).Read<ServiceSpec>()));
        var gaps = described.Gaps.Concat(images.Gaps).ToList();
        List<string> parts =
        [
            .. gaps.Select(gap => gap.Key), .. described.Volumes.Concat(described.Unused).Select(volume => volume.Name),
            .. images.Found.Select(image => image.Name), .. described.Unwritten, .. described.OnlyRead, .. described.LeftOut.Keys,
        ];
        Refuse(gaps.FindAll(gap => !IsExcluded(gap.Key)));
        List<string> warnings =
        [
            .. described.Warnings, .. images.Warnings,
            .. _exclusions.Where(word => !parts.Exists(name => Means(word, _stack, name)))
                .Select(word => $"--exclude {word} matches nothing"),
            .. described.Unwritten.Where(name => !IsExcluded(name)).Select(name => $"no task has created volume {name} yet"),
            .. described.OnlyRead.Where(name => !IsExcluded(name))
                .Select(name => $"{name} is outside the swarm and only read, so it is left out"),
        ];
        warnings.ForEach(warning => invocation.Error.WriteLine($"warning: {warning}"));
        return new(described)
        {
            Excluded = [.. parts.Where(IsExcluded).Union(described.OnlyRead)],
            Volumes = Included.ConvertAll(EntryOf),
            Images = images.Found.FindAll(one => !IsExcluded(one.Name))
                .ConvertAll(one => one with { Folder = NewFolder("images", one.Name) }),
            Files = described.Files
                .ConvertAll(one => one with { Folder = NewFolder(one.IsWritable ? "swarmnet/deployed" : "files", one.Path) }),
        };
    }

    /// <summary>Whether a later description has the same versions of the services, and the same volumes on the same nodes.</summary>
    public bool StillHolds(BackupDescription later) => FactsOf(described).SequenceEqual(FactsOf(later));

    public VolumePart EntryOf(PlacedVolume volume)
    {
        var answer = invocation.Context.Client.GetBytes(routes.Of(volume.NodeID, $"/volumes/{volume.Name}"));
        var stored = FeatureJson.Wire.Read<VolumePart>(answer);
        var path = ProjectVolumeNames.PathOf(_stack, volume.Name);
        var folder = path is null ? NewFolder("volumes", volume.Name) : NewFolder("paths", path);
        return stored with { Name = volume.Name, Node = volume.Node, Path = path, Folder = folder };
    }

    private static void Refuse(List<KeyValuePair<string, string>> gaps)
    {
        if (gaps.Count > 0)
        {
            throw new CliException($"the archive cannot include:{string.Concat(gaps.Select(gap => $"\n  {gap.Key}: {gap.Value}"))}\n"
                + $"To back up the rest, pass {string.Join(' ', gaps.Select(gap => $"--exclude {gap.Key}"))}.");
        }
    }

    private IEnumerable<string> FactsOf(BackupDescription description) =>
    [
        $"{description.Deployment}",
        .. description.Secrets.Concat(description.Configs).Select(one => FeatureJson.Wire.ToNode(one).ToJsonString()),
        .. description.Services.Select(service => new Json(service.Spec).At("TaskTemplate", "ContainerSpec").Raw()),
        .. description.Volumes.Where(one => !IsExcluded(one.Name)).Select(one => $"{one.Name} {one.NodeID}"),
    ];

    private bool IsExcluded(string name) => _exclusions.Any(word => Means(word, _stack, name));

    /// <summary>No part lies inside another, so a path's slashes become dashes.</summary>
    private string NewFolder(string parent, string name)
    {
        var words = string.Join('-', name.Split('/').Where(part => part is not ("" or "." or "..")).DefaultIfEmpty("project"));
        var letters = words.Take(MaxFolderLength).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : '-');
        var stem = $"{parent}/{string.Concat(letters)}";
        var folder = stem;
        for (var number = 2; !_folders.Add(folder); number++)
        {
            folder = $"{stem}-{number}";
        }

        return folder;
    }
}
