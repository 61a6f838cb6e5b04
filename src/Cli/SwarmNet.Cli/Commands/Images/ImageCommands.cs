using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Reach;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;
using SwarmNet.EngineApi;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands;

/// <summary>Images of the node that is asked: <c>images</c>, <c>load</c>, <c>import</c>, <c>image ...</c>.</summary>
internal static class ImageCommands
{
    private static readonly Dictionary<string, string> s_headers = ListFormat.Titles(
        "ID=IMAGE ID,Repository,Tag,Digest,CreatedSince=CREATED,CreatedAt,Size,Containers,SharedSize,UniqueSize,"
        + "VirtualSize=SIZE");

    public static Command Group => new()
    {
        Use = "image",
        Short = "Manage images",
        Commands =
        [
            ImageBuild.Command,
            Import, Load, Tag, Pull, ImageTransfer.Push, ImageTransfer.Save, ImageUpkeep.History, ImageUpkeep.Prune, Images.As("ls", "list"), RemoveImage.As("rm", "remove"),
            new Command
            {
                Use = "inspect [OPTIONS] IMAGE [IMAGE...]", Short = "Display detailed information on one or more images",
                Flags = ImageFlags.ImageInspect, Complete = ImageNames,
                Run = invocation => InspectFormat.Write(invocation, invocation.Args, null, name =>
                    invocation.Context.Client.GetBytes(PlatformFlag.AppendTo(invocation, $"/images/{Escape(name)}/json", "1.49"))),
            },
        ],
    };

    public static Command Images => new()
    {
        Use = "images [OPTIONS] [REPOSITORY[:TAG]]",
        Short = "List images",
        Flags = ImageFlags.Images,
        Run = List,
        AliasPaths = ["image ls", "image list", "images"],
    };

    public static Command Load => new()
    {
        Use = "load [OPTIONS]",
        Short = "Load an image from a tar archive or STDIN",
        Flags = ImageFlags.Load,
        Run = LoadArchive,
        AliasPaths = ["image load", "load"],
        Example = "{0} load --input busybox.tar",
    };

    public static Command Import => new()
    {
        Use = "import [OPTIONS] file|URL|- [REPOSITORY[:TAG]]",
        Short = "Import the contents from a tarball to create a filesystem image",
        Arguments = ArgumentCount.AtLeast(1),
        Flags = ImageFlags.Import,
        Run = ImportArchive,
        AliasPaths = ["image import", "import"],
        Example = "tar -C rootfs -c . | {0} import --change 'CMD [\"sh\"]' - tiny:latest",
    };

    public static Command Pull => new()
    {
        Use = "pull [OPTIONS] NAME[:TAG|@DIGEST]",
        Short = "Download an image from a registry",
        Flags = ImageFlags.ImagePull,
        Run = PullImage,
        AliasPaths = ["image pull", "pull"],
    };

    public static Command Tag => new()
    {
        Use = "tag SOURCE_IMAGE[:TAG] TARGET_IMAGE[:TAG]",
        Short = "Create a tag TARGET_IMAGE that refers to SOURCE_IMAGE",
        AliasPaths = ["image tag", "tag"],
        Complete = ImageNames,
        Run = invocation =>
        {
            var (repository, tag) = Split(invocation.Args[1]);
            invocation.Context.Client.Post(
                $"/images/{Escape(invocation.Args[0])}/tag?repo={Query.Escape(repository)}&tag={Query.Escape(tag)}");
            return 0;
        },
    };

    public static Command RemoveImage => new()
    {
        Use = "rmi [OPTIONS] IMAGE [IMAGE...]",
        Short = "Remove one or more images",
        Flags = ImageFlags.Rmi,
        AliasPaths = ["image rm", "image remove", "rmi"],
        Complete = ImageNames,
        Run = Remove,
    };

    internal static IEnumerable<string> ImageNames(CliContext context) =>
        context.Client.GetAll<ImageSummary>("/images/json").SelectMany(image => image.RepoTags);

    /// <summary>Names contain slashes, which stay as they are in these paths.</summary>
    internal static string Escape(string name) => Query.Escape(name).Replace("%2F", "/", StringComparison.Ordinal).Replace("%3A", ":", StringComparison.Ordinal)
        .Replace("%40", "@", StringComparison.Ordinal);

    internal static (string Repository, string Tag) Split(string reference) =>
        ImageParts.CutTag(reference) is (var repository, { } tag) ? (repository, tag) : (reference, "");

    private static int List(Invocation invocation)
    {
        var flags = invocation.Flags;
        var filters = Filters.FromFlag(flags);
        if (invocation.Args.Count > 0)
        {
            filters.Add("reference", invocation.Args[0]);
        }

        var digests = flags.IsSet("digests");
        var truncate = !flags.IsSet("no-trunc");
        return ClusterList.Show<ImageSummary>(
            invocation, "/images/json", ClusterCalls.Images, flags.IsSet("all") ? filters.AppendTo("", ("all", "1")) : filters.AppendTo(""),
            "{{.Repository}}\t{{.Tag}}\t" + (digests ? "{{.Digest}}\t" : "") + "{{.ID}}\t{{.CreatedSince}}\t{{.Size}}", s_headers,
            image => Rows(invocation, image, truncate, digests));
    }

    /// <summary>One row for each name: each tag, with --digests once for each digest of its repository, then repositories that have a digest alone.</summary>
    private static IEnumerable<TemplateRow> Rows(Invocation invocation, ImageSummary image, bool truncate, bool hasDigests)
    {
        var tags = image.RepoTags.Where(tag => tag != "<none>:<none>").Select(Split).ToList();
        var digests = image.RepoDigests.Select(digest => digest.Split('@')).Where(pair => pair.Length == 2 && pair[0] != "<none>")
            .ToLookup(pair => pair[0], pair => pair[1]);
        var isAsked = hasDigests || invocation.Flags.Text("format").Contains("{{.Digest}}", StringComparison.Ordinal);
        var tagged = tags.SelectMany(name => (isAsked ? digests[name.Repository] : []).DefaultIfEmpty("<none>").Select(digest => (name.Repository, name.Tag, Digest: digest)));
        var others = digests.Where(group => !tags.Exists(name => name.Repository == group.Key))
            .SelectMany(group => (hasDigests ? group : Enumerable.Repeat("", 1)).Select(digest => (Repository: group.Key, Tag: "<none>", Digest: digest)));
        return tagged.Concat(others).DefaultIfEmpty(("<none>", "<none>", "<none>")).Select(name => Row(invocation, image, name.Item1, name.Item2, name.Item3, truncate));
    }

    private static TemplateRow Row(Invocation invocation, ImageSummary image, string repository, string tag, string digest, bool truncate)
    {
        var created = PrettyTime.OfUnixSeconds(image.Created);
        var size = Humanize.Size(image.Size, 3);
        return new TemplateRow("*formatter.imageContext")
        {
            ["ID"] = truncate ? GoText.ShortId(image.Id) : image.Id,
            ["Repository"] = repository,
            ["Tag"] = tag,
            ["Digest"] = digest,
            ["CreatedSince"] = image.Created == 0 ? "N/A" : PrettyTime.Ago(created, invocation.Context.Time.GetUtcNow()),
            ["CreatedAt"] = PrettyTime.GoFormat(created),
            ["Size"] = size,
            ["VirtualSize"] = Humanize.Size(image.Size),
            ["Containers"] = image.Containers is var count and >= 0 ? count.ToString(CultureInfo.InvariantCulture) : "N/A",
            ["SharedSize"] = "N/A",
            ["UniqueSize"] = "N/A",
        };
    }

    private static int LoadArchive(Invocation invocation)
    {
        var file = invocation.Flags.Text("input");
        if (file.Length == 0 && invocation.Context.InputIsTerminal)
        {
            throw new CliException("requested load from stdin, but stdin is empty");
        }

        using var input = Open(invocation, file.Length == 0 ? "-" : file);
        var path = PlatformFlag.AppendTo(invocation, "/images/load?quiet=1", "1.48");
        using var response = invocation.Context.Client.SendStream(path, input, "application/x-tar");
        JsonMessages.Print(response.Content.ReadAsStream(), invocation.Out, invocation.Flags.IsSet("quiet"));
        return 0;
    }

    private static int ImportArchive(Invocation invocation)
    {
        var flags = invocation.Flags;
        var source = invocation.Args[0];
        var query = new Query()
        {
            ["fromSrc"] = source.Contains("://", StringComparison.Ordinal) ? source : "-",
        };
        if (invocation.Args.Count > 1)
        {
            (query["repo"], query["tag"]) = Split(invocation.Args[1]);
        }

        foreach (var (flag, name) in new[] { ("message", "message"), ("platform", "platform") })
        {
            if (flags.Text(flag).Length > 0)
            {
                query[name] = flags.Text(flag);
            }
        }

        var changes = string.Concat(flags.List("change").Select(change => "&changes=" + Query.Escape(change)));
        using var input = query["fromSrc"] == "-" ? Open(invocation, source) : Stream.Null;
        using var response = invocation.Context.Client.SendStream($"/images/create?{query}{changes}", input, "text/plain");
        JsonMessages.Print(response.Content.ReadAsStream(), invocation.Out, quiet: false);
        return 0;
    }

    private static Stream Open(Invocation invocation, string file)
    {
        if (file == "-")
        {
            return invocation.Context.OpenInput();
        }

        return File.Exists(file) ? File.OpenRead(file) : throw new CliException($"open {file}: no such file or directory");
    }

    private static int PullImage(Invocation invocation)
    {
        var name = invocation.Args[0];
        var reference = !invocation.Flags.IsSet("all-tags") ? ImageName.WithTag(name)
            : ImageParts.Split(name) is { Tag: null, Digest: null } ? name
            : throw new CliException("tag can't be used with --all-tags/-a");
        ImagePull.Run(invocation.Context, reference, invocation.Flags.Text("platform"), invocation.Out, invocation.Flags.IsSet("quiet"));
        invocation.Out.WriteLine(reference);
        return 0;
    }

    private static int Remove(Invocation invocation) => Each.Run(invocation, name =>
    {
        var flags = invocation.Flags;
        var path = $"/images/{Escape(name)}?force={(flags.IsSet("force") ? "1" : "0")}&noprune={(flags.IsSet("no-prune") ? "1" : "0")}";
        var answer = invocation.Context.Client.Delete(PlatformFlag.AppendTo(invocation, path, "1.50", "platforms"));
        var lines = answer.ReadAll<ImageDeleteResponse>().Select(item =>
            item.Deleted is { Length: > 0 } deleted ? $"Deleted: {deleted}" : $"Untagged: {item.Untagged}");
        var text = string.Join('\n', lines);
        return text.Length > 0 ? text : null;
    });
}
