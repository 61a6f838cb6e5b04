using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.ImageRelay;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;
using ServiceSpec = Docker.DotNet.Models.ServiceSpec;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>
/// Waits until images without a registry, and the files of projects, are on two nodes. The leader has them copied in any case.
/// </summary>
internal static class ImageCopyProgress
{
    // Outlasts the election of a leader. A copy that is under way has its own timeouts.
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(20);

    /// <param name="context">Engine and clock.</param>
    /// <param name="specs">Specifications of services.</param>
    /// <param name="timeout">Null: as long as a copy is under way.</param>
    public static void Wait(CliContext context, IEnumerable<ServiceSpec> specs, TimeSpan? timeout = null)
    {
        var pins = from spec in specs
                   let container = spec.TaskTemplate?.ContainerSpec ?? new()
                   let image = container.Image ?? ""
                   let pin = LocalImage.Parse(container.Labels.ValueOf(KnownLabels.LocalImage.Name))
                   where pin is not null && container.Labels.ValueOf(KnownLabels.PullPolicy.Name) != "never"
                       && image.EndsWith(pin.Id, StringComparison.Ordinal)
                   select (pin.Id, Name: $"the image {ImageName.WithoutDigest(image)}");
        var files = from spec in specs
                    let label = (spec.TaskTemplate?.ContainerSpec?.Labels).ValueOf(KnownLabels.ProjectFiles.Name)
                    where label.Length > 0
                    from set in FileSetLabel.Parse(
                        spec.Labels.ValueOf(StackLabels.Namespace),
                        new Dictionary<string, string> { [KnownLabels.ProjectFiles.Name] = label }) ?? []
                    select (set.Value.Id, Name: $"the project's content for {set.Key}");
        var start = context.Time.GetTimestamp();
        foreach (var (id, name) in pins.Concat(files).DistinctBy(pin => pin.Id))
        {
            var busyAt = context.Time.GetTimestamp();
            if (!Convergence.Wait(context, IsCopied))
            {
                throw new CliException($"Interrupted. The swarm goes on copying {name} to a second node.", 130);
            }

            bool IsCopied()
            {
                var copies = Ask(context.Client, id);
                if (copies.NodeIDs.Count >= Math.Max(copies.Wanted, 1))
                {
                    return true;
                }

                busyAt = copies.Copying ? context.Time.GetTimestamp() : busyAt;
                var place = copies.NodeIDs.Count == 0 ? "no node that is up" : "one node only";
                return context.Time.GetElapsedTime(busyAt) < s_idleTimeout && !(context.Time.GetElapsedTime(start) >= timeout) ? false
                    : throw new CliException(string.Join("\n  ", copies.Errors.Prepend(
                        $"{name} has no registry and is on {place}, so new tasks may not get it. The swarm keeps trying.")));
            }
        }
    }

    /// <summary>No copies while the leader does not answer.</summary>
    private static ImageSpread Ask(EngineClient client, string id)
    {
        try
        {
            return client.Call(ImageRelayCalls.Copies, id);
        }
        catch (Exception error) when (error is EngineException { Status: >= 500 } or EngineUnreachableException)
        {
            return new();
        }
    }
}
