using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Projects;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Has the leader set a project's volumes aside, and tells how to get their data back or delete it.</summary>
/// <param name="context">The command's context.</param>
/// <param name="selection">The volumes.</param>
/// <param name="leaving">The services that stop first. A volume that any other service mounts stays.</param>
internal sealed class VolumeReset(CliContext context, VolumeSelection selection, IReadOnlyList<string> leaving)
{
    /// <summary>Changes nothing, and throws if the role or a node would make <see cref="Run"/> fail.</summary>
    /// <returns>The volumes that it would set aside or warn of.</returns>
    public List<string> Check()
    {
        if (context.Client.HasDockerLeader)
        {
            throw new CliException("setting volumes aside needs SwarmNet, and the leader is a Docker Engine\nNothing was changed.");
        }

        try
        {
            var answer = Ask(isDryRun: true);
            return [.. answer.Volumes.Select(volume => volume.Name), .. answer.Kept.Select(volume => volume.Name)];
        }
        catch (EngineException refusal) when (refusal.Status is 403 or 409)
        {
            var cause = refusal.Status == 403 ? "setting volumes aside needs the role admin: " : "";
            throw new CliException($"{cause}{refusal.Message}\nNothing was changed.");
        }
    }

    /// <summary>Call it when the tasks have stopped.</summary>
    public void Run()
    {
        var answer = Ask(isDryRun: false);
        foreach (var kept in answer.Kept)
        {
            context.Error.WriteLine($"warning: keeping volume {kept.Name}, because {kept.Reason}");
        }

        if (answer.Volumes is { Count: > 0 } volumes)
        {
            WriteRemedies(volumes);
        }

        if (answer.Error is { Length: > 0 } error)
        {
            throw new CliException($"{error}\nSee `swarm volume ls --cluster`, and run this command again.");
        }
    }

    private void WriteRemedies(List<SetAsideVolume> volumes)
    {
        var (output, command) = (context.Error, $"{context.ProgramName} volume");
        output.WriteLine("These volumes were set aside. To get the data of one back, stop its services and run:");
        foreach (var volume in volumes)
        {
            var node = $"--node {volume.Node}";
            output.WriteLine($"  {command} export {node} {volume.NewName} | {command} import {node} {volume.Name}");
        }

        output.WriteLine("To delete the data and free its room, run:");
        foreach (var names in volumes.GroupBy(volume => volume.Node, volume => volume.NewName))
        {
            output.WriteLine($"  {command} rm --node {names.Key} {string.Join(' ', names)}");
        }

        context.Flush();
    }

    private SetAsideAnswer Ask(bool isDryRun) => context.Client.Call(ProjectCalls.SetAsideVolumes, selection.Stack, new()
    {
        Services = [.. selection.Services],
        Names = [.. selection.Names],
        External = [.. selection.External],
        All = selection.IsWhole,
        Leaving = [.. leaving],
        DryRun = isDryRun,
    });
}
