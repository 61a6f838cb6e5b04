using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>The Compose files that a command line names, and <c>stack config</c>.</summary>
internal static class StackFiles
{
    private static readonly string[] s_usual = ["docker-stack.yml", "compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];

    public static int Config(Invocation invocation)
    {
        var project = Load(invocation, invocation.Flags.IsSet("skip-interpolation"));
        Warn(invocation, project.Warnings);
        invocation.Out.Write(invocation.Flags.Text("format") == "json" ? JsonText.Indent(project.ToJson().ToJsonString()) + "\n" : project.ToYaml());
        return 0;
    }

    /// <summary>The stack of the files; its warnings are printed.</summary>
    public static StackSpec Read(Invocation invocation)
    {
        var stack = Load(invocation, skipInterpolation: false).ToStack(invocation.Flags.Text("images").OrNull());
        RefuseDrives(stack.Services.SelectMany(SpecParts.MountsOf));
        return Checked(invocation, stack);
    }

    /// <summary>Checks the mounts whose sources are looked for on the nodes.</summary>
    public static void RefuseDrives(IEnumerable<Docker.DotNet.Models.Mount> mounts)
    {
        if (mounts.FirstOrDefault(mount => LocalPath.HasDrive(mount.Source)) is { } local)
        {
            throw new CliException(
                $"no node has the drive of {local.Source}: mount a node's own path, or a relative one with swarm up, which takes it along");
        }
    }

    /// <summary>The process's variables and standard input, and what the flags say of variables and profiles.</summary>
    public static ComposeOptions OptionsOf(Invocation invocation)
    {
        var (disk, flags) = (new ComposeOptions(), invocation.Flags);

        // A command may read its files more than once.
        var input = new Lazy<byte[]>(() =>
        {
            using var reader = new BinaryReader(invocation.Context.OpenInput());
            return reader.ReadBytes(ComposeOptions.MaxFileBytes + 1);
        });
        return disk with
        {
            Environment = invocation.Context.Environment,

            // Docker's stack commands do not read .env, which any other file replaces.
            EnvFiles = invocation.Context.IsDocker && !flags.Changed("env-file") ? ["/dev/null"] : flags.List("env-file"),
            Profiles = flags.List("profile"),
            OpenFile = path => path == LocalPath.Full("-") ? new MemoryStream(input.Value) : disk.OpenFile(SourceFiles.Followed(path)),
        };
    }

    /// <summary>Prints a stack's warnings, and refuses one without services.</summary>
    public static StackSpec Checked(Invocation invocation, StackSpec stack)
    {
        Warn(invocation, stack.Warnings);
        return stack.Services.Count > 0 ? stack : throw new CliException("there is no service to deploy: the files have none, or only such that need a --profile");
    }

    private static ComposeProject Load(Invocation invocation, bool skipInterpolation)
    {
        var flags = invocation.Flags;
        var name = invocation.Args is [var given] ? (given.Length > 0 ? given : throw new CliException("invalid stack name: \"\"")) : null;
        IReadOnlyList<string>[] lists = [flags.List("compose-file"), flags.List("file"), flags.List("bundle-file")];
        var files = Array.FindAll(lists, list => list.Count > 0) switch
        {
            [var only] => only,
            [] => [s_usual.Prepend($"{name}.dab").FirstOrDefault(File.Exists) ?? throw new CliException("specify a Compose file (with --compose-file)")],
            _ => throw new CliException("the order of the files counts: give all of them with --compose-file, or all with --file"),
        };
        return ComposeProject.Load(files, OptionsOf(invocation) with
        {
            Name = name,
            SkipInterpolation = skipInterpolation,
            BuildsImages = flags.Changed("build") && flags.IsSet("build"),
        });
    }

    public static void Warn(Invocation invocation, IReadOnlyList<ComposeWarning> warnings)
    {
        foreach (var warning in warnings)
        {
            invocation.Error.WriteLine($"{warning.Position}: warning: {warning.Message}");
        }

        invocation.Context.Flush();
        if (warnings.Count > 0 && invocation.Flags.IsGiven("strict"))
        {
            throw new CliException("with --strict, warnings are errors");
        }
    }
}
