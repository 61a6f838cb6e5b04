using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>project pull</c>: pulls onto the manager, where the next <c>project up</c> finds that a tag has moved.</summary>
internal sealed class ProjectPull(Invocation invocation)
{
    private readonly FlagSet _flags = invocation.Flags;

    public static Command Command => ProjectVerb.Make(
        "pull [OPTIONS] [SERVICE...]", "Pull the images of services for the next up", Declare,
        invocation => new ProjectPull(ProjectVerb.ForProgress(invocation, invocation.Flags.IsSet("quiet"))).Run());

    private static void Declare(FlagSet flags)
    {
        flags.Bool("ignore-buildable", "", "Leave out the images that can be built");
        flags.Bool("ignore-pull-failures", "", "Succeed even if an image cannot be pulled");
        flags.Bool("include-deps", "", "Also pull for the services that the named ones depend on");
        flags.AddText("policy", "Replace each pull_policy (\"always\", \"missing\")", check: StackFlags.OneOf("always", "missing"));
        flags.Bool("quiet", "q", "Suppress progress output");
        Array.ForEach(["parallel", "no-parallel"], name => flags.Tolerate(name, "it is obsolete in Compose too"));
    }

    private int Run()
    {
        var project = new LocalProject(invocation, options =>
            options with { Services = invocation.Args, SkipDependencies = !_flags.IsSet("include-deps"), SkipServiceEnvFiles = true });
        var buildable = project.Services.Where(one => one.Value.Build is not null).Select(one => project.ImageOf(one.Key)).ToHashSet();
        var hasFailed = false;
        foreach (var key in project.Files.SelectedServices.DistinctBy(project.ImageOf))
        {
            var (service, image) = (project.Services[key], project.ImageOf(key));
            if (ReasonToSkip(service, image, buildable.Contains(image)) is { } reason)
            {
                invocation.Out.WriteLine($"{image}: skipped, because {reason}");
            }
            else if (Pull(image, service.Platform ?? "") is { } failure)
            {
                var isTolerated = buildable.Contains(image) || _flags.IsSet("ignore-pull-failures");
                var remedy = buildable.Contains(image) ? " (swarm project build builds it)" : "";
                invocation.Error.WriteLine($"{(isTolerated ? "warning: " : "")}{image} was not pulled: {failure}{remedy}");
                hasFailed |= !isTolerated;
            }
        }

        return hasFailed ? 1 : 0;
    }

    private string? ReasonToSkip(DeclaredService service, string image, bool isBuildable)
    {
        var policy = _flags.Changed("policy") ? _flags.Text("policy") : service.PullPolicy;
        if (service.Image is null || policy == "build" || (isBuildable && _flags.IsSet("ignore-buildable")))
        {
            return "it is built";
        }

        if (policy == "never")
        {
            return "its pull_policy is never";
        }

        var mayStay = policy is "missing" or "if_not_present" && !ImageName.WithTag(image).EndsWith(":latest", StringComparison.Ordinal);
        var manager = new ManagerBuilder(invocation.Context, TextWriter.Null, isQuiet: true);
        return mayStay && manager.Inspect(image) is not null ? "it is here" : null;
    }

    /// <summary>Returns the failure; null if there is none.</summary>
    private string? Pull(string image, string platform)
    {
        try
        {
            ImagePull.Run(
                invocation.Context, ImageName.WithTag(image), platform, invocation.Out, quiet: !invocation.Context.OutputIsTerminal);
            invocation.Out.WriteLine($"{image}: pulled");
            return null;
        }
        catch (EngineException error) when (error.Status == 403
            && invocation.Context.Client.Call(AccessCalls.WhoAmI).Role != "admin")
        {
            throw new CliException("only the role admin may pull onto a manager: use swarm project up --pull always");
        }
        catch (Exception error) when (error is EngineException or CliException)
        {
            return error.Message;
        }
    }
}
