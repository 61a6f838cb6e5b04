using System.Text;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Grammar;
using SwarmNet.Linux;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands;

/// <summary><c>cp</c>: files between a container and this machine, as tar archives.</summary>
internal static class ContainerCopy
{
    public static Command Copy => new()
    {
        Use = "cp [OPTIONS] CONTAINER:SRC_PATH DEST_PATH|-\n\t{0} cp [OPTIONS] SRC_PATH|- CONTAINER:DEST_PATH",
        Short = "Copy files/folders between a container and the local filesystem",
        Long = "Copy files/folders between a container and the local filesystem\n\nUse '-' as the source to read a tar archive from stdin\n"
            + "and extract it to a directory destination in a container.\nUse '-' as the destination to stream a tar archive of a\ncontainer source to stdout.",
        Flags = ContainerFlags.Copy,
        Run = Run,
        AliasPaths = ["container cp", "cp"],
        Complete = context => ContainerCommands.AllContainerNames(context).Select(name => name + ":"),
    };

    /// <summary>Copies, and returns the error about local files that have shrunk meanwhile; null if there is none.</summary>
    public static string? CopyAll(Invocation invocation)
    {
        var shrunk = new ShrunkFiles();
        var (source, target) = (CopyPath.Parse(invocation.Args[0]), CopyPath.Parse(invocation.Args[1]));
        var (size, name) = (source, target) switch
        {
            ({ Path.Length: 0, Container: null }, _) => throw new CliException("source can not be empty"),
            (_, { Path.Length: 0, Container: null }) => throw new CliException("destination can not be empty"),
            ({ Container: not null }, { Container: not null }) => throw new CliException("copying between containers is not supported"),
            ({ Container: { } container }, _) => FromContainer(invocation, container, source.Path, target.Path),
            (_, { Container: { } container }) => ToContainer(invocation, source.Path, container, target.Path, shrunk),
            _ => throw new CliException("must specify at least one container source"),
        };
        if (shrunk.Count > 0)
        {
            return shrunk.Describe();
        }

        var isQuiet = invocation.Flags.Changed("quiet") ? invocation.Flags.IsSet("quiet") : !invocation.Context.OutputIsTerminal;
        if (!isQuiet && source.Path != "-" && target.Path != "-")
        {
            invocation.Error.WriteLine($"Successfully copied {Humanize.Size(size, 3)} to {name}");
        }

        return null;
    }

    private static int Run(Invocation invocation) => CopyAll(invocation) is { } error ? throw new CliException(error) : 0;

    private static (long Size, string Target) FromContainer(Invocation invocation, string container, string source, string target)
    {
        var client = invocation.Context.Client;
        string? name = null;
        if (invocation.Flags.IsSet("follow-link") && ContainerPath.Find(client, container, source) is { LinkTarget: { } linked })
        {
            name = CopyPath.NameOf(source);
            source = linked;
        }

        var local = target == "-" ? target : Absolute(target);
        if (target != "-")
        {
            CheckOutput(local);
        }

        using var response = client.Send(HttpMethod.Get, ContainerPath.Request(container, source));
        using var archive = new CountedStream(response.Content.ReadAsStream());
        if (target == "-")
        {
            using var output = invocation.Context.OpenOutput(false);
            ArchivePassage.Copy(archive, output);
            OutputFile.Sync(output);
            return (archive.Count, target);
        }

        var real = Followed(local);
        var place = CopyTarget.Find(ContainerPath.Of(response, source).IsFolder, real, Directory.Exists(real) ? true : File.Exists(real) ? false : null);
        new FileArchive(place with { Name = place.Name ?? name }).Unpack(archive);
        return (archive.Count, local);
    }

    private static (long Size, string Target) ToContainer(
        Invocation invocation, string source, string container, string target, ShrunkFiles shrunk)
    {
        var client = invocation.Context.Client;
        var found = ContainerPath.Find(client, container, target);
        if (found?.LinkTarget is { } linked)
        {
            target = linked;
            found = ContainerPath.Find(client, container, target);
        }

        var options = "&noOverwriteDirNonDir=true" + (invocation.Flags.IsSet("archive") ? "&copyUIDGID=true" : "");
        if (source == "-")
        {
            using var input = found?.IsFolder == true ? invocation.Context.OpenInput() : throw new CliException($"destination \"{container}:{target}\" must be a directory");
            client.Send(HttpMethod.Put, ContainerPath.Request(container, target) + options, new StreamContent(input)).Dispose();
            return (0, target);
        }

        var local = Absolute(source);
        _ = LocalFiles.Current.StatusOf(local) ?? throw new CliException($"lstat {local}: no such file or directory");
        var name = CopyPath.NameOf(local);
        if (invocation.Flags.IsSet("follow-link"))
        {
            local = CopyPath.NameOf(local) == "." ? local : Followed(SourceFiles.Followed(local));
        }

        var isFolder = Directory.Exists(local) && (local.EndsWith('/') || LocalFiles.Current.ReadLink(local) is null);
        var place = CopyTarget.Find(isFolder, target, found?.IsFolder);
        var content = new ArchiveContent(output => FileArchive.Pack(output, local, place.Name ?? name, shrunk));
        client.Send(HttpMethod.Put, ContainerPath.Request(container, place.Folder) + options, content).Dispose();
        return (content.Size, $"{container}:{target}");
    }

    /// <summary>Keeps what says that a folder is meant (<c>folder/</c>), or its contents (<c>folder/.</c>).</summary>
    private static string Absolute(string path) =>
        CopyPath.NameOf(path) == "." ? LocalPath.Full(path).TrimEnd('/') + "/." : LocalPath.Full(path);

    private static string Followed(string path) =>
        LocalFiles.Current.ReadLink(path) is null ? path
            : LocalPath.Normal(File.ResolveLinkTarget(path, returnFinalTarget: true)!.FullName);

    private static void CheckOutput(string path)
    {
        var folder = CopyPath.FolderOf(path);
        if (!Directory.Exists(folder))
        {
            throw new CliException($"invalid output path: directory {GoText.Quote(folder)} does not exist");
        }

        if (LocalFiles.Current.StatusOf(path) is { IsDevice: true })
        {
            throw new CliException($"invalid output path: {GoText.Quote(path)} must be a directory or a regular file: got a device");
        }
    }
}
