using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands;

/// <summary>Images that leave the node that is asked: <c>push</c> and <c>save</c>.</summary>
internal static class ImageTransfer
{
    public static Command Push => new()
    {
        Use = "push [OPTIONS] NAME[:TAG]",
        Short = "Upload an image to a registry",
        Flags = ImageFlags.Push,
        Run = PushImage,
        AliasPaths = ["image push", "push"],
        Complete = ImageCommands.ImageNames,
    };

    public static Command Save => new()
    {
        Use = "save [OPTIONS] IMAGE [IMAGE...]",
        Short = "Save one or more images to a tar archive (streamed to STDOUT by default)",
        Flags = ImageFlags.Save,
        Run = SaveImages,
        AliasPaths = ["image save", "save"],
        Complete = ImageCommands.ImageNames,
        Example = "{0} save --output busybox.tar busybox:1.36",
    };

    private static int PushImage(Invocation invocation)
    {
        var (name, isQuiet) = (invocation.Args[0], invocation.Flags.IsSet("quiet"));
        var isWhole = invocation.Flags.IsSet("all-tags");
        if (isWhole && ImageParts.Split(name) is not { Tag: null, Digest: null })
        {
            throw new CliException("tag can't be used with --all-tags/-a");
        }

        if (!isWhole && !isQuiet && ImageName.WithTag(name) != name)
        {
            invocation.Out.WriteLine("Using default tag: latest");
        }

        var reference = isWhole ? name : ImageName.WithTag(name);
        var (repository, tag) = ImageCommands.Split(reference);
        using var response = invocation.Context.Client.Send(
            HttpMethod.Post, $"/images/{ImageCommands.Escape(repository)}/push?tag={Query.Escape(tag)}", headers: RegistryAuth.Headers(invocation.Context.EngineChoice.Config, reference));
        JsonMessages.Print(response.Content.ReadAsStream(), invocation.Out, isQuiet);
        if (isQuiet)
        {
            invocation.Out.WriteLine(reference);
        }

        return 0;
    }

    private static int SaveImages(Invocation invocation)
    {
        var file = invocation.Flags.Text("output");
        if (OutputFile.IsStandardOutput(invocation.Context, file) && invocation.Context.OutputIsTerminal)
        {
            throw new CliException("cowardly refusing to save to a terminal. Use the -o flag or redirect");
        }

        if (Directory.Exists(file))
        {
            throw new CliException("failed to save image: cannot write to a directory");
        }

        var names = string.Join('&', invocation.Args.Select(name => "names=" + Query.Escape(name)));
        using var response = invocation.Context.Client.Send(
            HttpMethod.Get, PlatformFlag.AppendTo(invocation, $"/images/get?{names}", "1.48"));
        using var archive = response.Content.ReadAsStream();
        try
        {
            OutputFile.Write(invocation.Context, file, archive.CopyTo);
        }
        catch (Exception e) when (e is IOException or HttpRequestException or UnauthorizedAccessException)
        {
            throw new CliException($"failed to save image: {e.Message}");
        }

        return 0;
    }
}
