using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>project build</c>.</summary>
internal static class ProjectBuild
{
    public static Command Command => ProjectVerb.Make("build [OPTIONS] [SERVICE...]", "Build the images of services", Declare, Run);

    /// <summary>The command with the flags that <see cref="StackBuilds"/> reads.</summary>
    public static Invocation Call(Invocation invocation, bool isQuiet, bool pulls) => invocation.Calling(
        flags =>
        {
            StackBuilds.AddFlags(flags);
            flags.Bool("quiet", "", "");
        },
        ["--build", $"--quiet={isQuiet}", $"--pull={pulls}", .. invocation.Flags.Repeat("builder")]);

    private static void Declare(FlagSet flags)
    {
        Builders.AddFlag(flags);
        flags.AddList("build-arg", "Set a build argument");
        flags.Bool("no-cache", "", "Do not use the build cache");
        flags.Bool("pull", "", "Pull newer versions of the base images");
        flags.Bool("push", "", "Push the images that the files name");
        flags.Bool("quiet", "q", "Suppress the output of builds");
        flags.AddText("ssh", "Give the builds an SSH agent or key, such as \"default\"");
        flags.Bool("with-dependencies", "", "Also build the services that the named ones depend on");
        Array.ForEach(["check", "memory,m", "print", "provenance", "sbom"], name => flags.Refuse(name, "use docker buildx bake"));
        Array.ForEach(["compress", "force-rm", "no-rm", "parallel"], name => flags.Tolerate(name, "it is obsolete in Compose too"));
    }

    private static int Run(Invocation invocation)
    {
        var flags = invocation.Flags;
        var project = new LocalProject(invocation, options => options with
        {
            Services = invocation.Args,
            SkipDependencies = !flags.IsSet("with-dependencies"),
            SkipServiceEnvFiles = true,
            BuildsImages = true,
        });
        CheckPlatforms(project);
        var stack = project.Files.ToBuilds();
        StackFiles.Warn(invocation, stack.Warnings);
        if (stack.Builds.Count == 0)
        {
            invocation.Error.WriteLine("warning: no service has anything to build");
        }

        var call = Call(invocation, flags.IsSet("quiet") || ProjectVerb.IsQuiet(invocation), flags.IsSet("pull"));
        stack = stack with { Builds = [.. stack.Builds.Select(build => WithFlags(build, flags, project.Files))] };
        StackBuilds.Run(call, stack, output: invocation.Out);
        var named = stack.Builds.Where(build => flags.IsSet("push") && project.NamesImage(build.Image));
        foreach (var tag in named.SelectMany(build => build.Parameters).Where(parameter => parameter.Key == "t"))
        {
            ImageTransfer.Push.Run!(invocation.Calling(ImageTransfer.Push.Flags!, [.. flags.Repeat("quiet"), tag.Value]));
        }

        return 0;
    }

    private static void CheckPlatforms(LocalProject project)
    {
        foreach (var (key, service) in project.Services.IntersectBy(project.Files.SelectedServices, service => service.Key))
        {
            if (service is { Platform: { } platform, Build.Platforms: { Count: > 0 } platforms } && !platforms.Contains(platform))
            {
                throw new CliException($"service \"{key}\" has the platform {platform}, which its build.platforms lacks: add it there");
            }
        }
    }

    private static StackBuild WithFlags(StackBuild build, FlagSet flags, ComposeProject files)
    {
        var given = ProjectVerb.Variables(flags.List("build-arg"), files.GetVariable).Select(one => $"{one.Name}={one.Value}");
        return build with
        {
            Arguments = [.. build.Arguments.Concat(given).LastBy(argument => argument.Split('=')[0]).Order(StringComparer.Ordinal)],
            Parameters = flags.IsSet("no-cache") ? [.. build.Parameters, new("nocache", "1")] : build.Parameters,
            Ssh = [.. build.Ssh.Union(flags.List("ssh").Select(key => key.Length > 0 ? key : "default"))],
        };
    }
}
