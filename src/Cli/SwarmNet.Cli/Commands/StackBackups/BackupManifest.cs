using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Projects;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>Makes an archive's manifest of the leader's description: applies <c>--exclude</c>, and gives each part a folder.</summary>
internal sealed class BackupManifest(Invocation invocation, NodeRoute routes, Json described)
{
    private const int MaxFolderLength = 200;

    private readonly IReadOnlyList<string> _exclusions = invocation.Flags.List("exclude");
    private readonly string _stack = described.Text("Stack");
    private readonly HashSet<string> _folders = [];

    /// <summary>The described volumes that the archive gets.</summary>
    public List<Json> Included => described.Items("Volumes").FindAll(volume => !IsExcluded(volume.Text("Name")));

    /// <summary>The volumes without a service, which the archive gets if their nodes can take a snapshot.</summary>
    public List<Json> Unused => described.Items("Unused").FindAll(volume => !IsExcluded(volume.Text("Name")));

    /// <summary>The data without a service that the leader knows to be out of reach, with the reasons.</summary>
    public IEnumerable<(string Name, string Reason)> LeftOut =>
        described.Properties("LeftOut").Where(one => !IsExcluded(one.Name)).Select(one => (one.Name, one.Value.Text()));

    /// <summary>Whether a user's word means a part of a stack. A volume also has its short name, or its path in the project.</summary>
    public static bool Means(string word, string stack, string name) => word.TrimEnd('/') is var text
        && (text == name.TrimEnd('/') || $"{stack}_{text}" == name || text == ProjectVolumeNames.PathOf(stack, name));

    public Json Make()
    {
        var images = new BackupImages(invocation.Context.Client, routes.OwnId);
        described.Items("Services").ForEach(service => images.Add(service.At("Spec")));
        var gaps = described.Properties("Gaps").Select(gap => KeyValuePair.Create(gap.Name, gap.Value.Text())).Concat(images.Gaps).ToList();
        List<string> parts =
        [
            .. gaps.Select(gap => gap.Key), .. described.Items("Volumes").Select(volume => volume.Text("Name")),
            .. images.Found.Select(image => (string)image["Name"]!), .. Texts("Unwritten"), .. Texts("OnlyRead"),
            .. described.Items("Unused").Select(volume => volume.Text("Name")), .. described.Properties("LeftOut").Select(one => one.Name),
        ];
        Refuse(gaps.FindAll(gap => !IsExcluded(gap.Key)));
        List<string> warnings =
        [
            .. Texts("Warnings"), .. images.Warnings,
            .. _exclusions.Where(word => !parts.Exists(name => Means(word, _stack, name)))
                .Select(word => $"--exclude {word} matches nothing"),
            .. Texts("Unwritten").Where(name => !IsExcluded(name)).Select(name => $"no task has created volume {name} yet"),
            .. Texts("OnlyRead").Where(name => !IsExcluded(name))
                .Select(name => $"{name} is outside the swarm and only read, so it is left out"),
        ];
        warnings.ForEach(warning => invocation.Error.WriteLine($"warning: {warning}"));

        var manifest = described.ToNode().With("Excluded", parts.Where(IsExcluded).Union(Texts("OnlyRead")));
        Array.ForEach(["Warnings", "Gaps", "Unwritten", "OnlyRead", "Freeze", "Unused", "LeftOut"], field => manifest.Remove(field));
        manifest["Volumes"] = new JsonArray([.. Included.Select(EntryOf)]);
        manifest["Images"] = new JsonArray([.. images.Found.Where(image => !IsExcluded((string)image["Name"]!))
            .Select(image => image.With("Folder", NewFolder("images", (string)image["Name"]!)))]);
        manifest["Files"] = new JsonArray([.. described.Items("Files").Select(files =>
            files.ToNode().With("Folder", NewFolder(files.IsTrue("IsWritable") ? "swarmnet/deployed" : "files", files.Text("Path"))))]);
        return Json.Parse(manifest.ToJsonString());
    }

    /// <summary>Whether a later description has the same versions of the services, and the same volumes on the same nodes.</summary>
    public bool StillHolds(Json later) => FactsOf(described).SequenceEqual(FactsOf(later));

    private static void Refuse(List<KeyValuePair<string, string>> gaps)
    {
        if (gaps.Count > 0)
        {
            throw new CliException($"the archive cannot include:{string.Concat(gaps.Select(gap => $"\n  {gap.Key}: {gap.Value}"))}\n"
                + $"To back up the rest, pass {string.Join(' ', gaps.Select(gap => $"--exclude {gap.Key}"))}.");
        }
    }

    private IEnumerable<string> FactsOf(Json description) =>
    [
        $"{description.Number("Deployment")}", description.At("Secrets").Raw(), description.At("Configs").Raw(),
        .. description.Items("Services").Select(service => service.At("Spec", "TaskTemplate", "ContainerSpec").Raw()),
        .. description.Items("Volumes").Where(one => !IsExcluded(one.Text("Name")))
            .Select(one => $"{one.Text("Name")} {one.Text("NodeID")}"),
    ];

    private IEnumerable<string> Texts(string list) => described.Items(list).Select(item => item.Text());

    private bool IsExcluded(string name) => _exclusions.Any(word => Means(word, _stack, name));

    public JsonObject EntryOf(Json volume)
    {
        var name = volume.Text("Name");
        var stored = invocation.Context.Client.Get(routes.Of(volume.Text("NodeID"), $"/volumes/{name}")).ToNode();
        var path = ProjectVolumeNames.PathOf(_stack, name);
        return new JsonObject { ["Name"] = name, ["Node"] = volume.Text("Node") }.With("Path", path ?? "")
            .With("Folder", path is null ? NewFolder("volumes", name) : NewFolder("paths", path))
            .With("Labels", stored["Labels"]?.DeepClone()).With("Options", stored["Options"]?.DeepClone());
    }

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
