using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands;

/// <summary>The builds of one deployment.</summary>
internal static class StackBuilds
{
    public static void AddFlags(FlagSet flags) =>
        flags.Bool("build", "", "Build the images of services that have \"build\" on the manager first");

    /// <summary>Returns the IDs of the stack's built images by their familiar names.</summary>
    public static Dictionary<string, string> Run(Invocation invocation, StackSpec stack) =>
        stack.Builds.ToDictionary(build => ImageName.Familiar(ImageName.WithTag(build.Image)), build => Build(invocation, build));

    /// <summary>A deployment that leaves a service's image as it is also leaves the record of that image's source.</summary>
    public static void KeepSource(ServiceSpec service, ServiceSpec? running)
    {
        if (KnownLabels.StackSource.TextIn(running?.Labels) is { } record
            && service.TaskTemplate?.ContainerSpec?.Image == running?.TaskTemplate?.ContainerSpec?.Image)
        {
            service.Labels!.TryAdd(KnownLabels.StackSource.Name, record);
        }
    }

    private static string Build(Invocation invocation, StackBuild build)
    {
        invocation.Error.WriteLine($"Building {build.Image}");
        try
        {
            return ImageBuild.Build(invocation.Context, build, quiet: invocation.Flags.Changed("quiet") && invocation.Flags.IsSet("quiet"));
        }
        catch (Exception error) when (error is CliException or EngineException)
        {
            throw new CliException($"failed to build {build.Image}: {error.Message}\nNothing was deployed.");
        }
    }
}
