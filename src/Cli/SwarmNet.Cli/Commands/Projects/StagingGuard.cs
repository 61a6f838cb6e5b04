using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Features.StackBackups;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Keeps a staging copy away from what belongs to its original.</summary>
internal static class StagingGuard
{
    /// <summary>Called before the files are planned, whose advice fits neither a lost volume nor one of the original.</summary>
    public static void CheckEarly(ProjectDraft draft)
    {
        ExistingData.CheckLost(draft);
        Check(draft, hasFinalBinds: false);
    }

    /// <summary>Called with the final mounts and labels, before anything is changed.</summary>
    public static void Check(ProjectDraft draft) => Check(draft, hasFinalBinds: true);

    private static void Check(ProjectDraft draft, bool hasFinalBinds)
    {
        var specs = draft.Stack.Services.Select(SpecParts.Copy).ToList();
        foreach (var container in hasFinalBinds ? [] : specs.Select(SpecParts.ContainerOf))
        {
            container.Mounts = container.Mounts?.Where(mount => mount.Type != "bind").ToList();
        }

        var answer = draft.Client.Call(BackupCalls.CheckCopy, draft.Stack.Name, new()
        {
            Services = SpecParts.Elements(specs, EngineJson.Default.ServiceSpec).ConvertAll(spec => new ServiceEntry { Spec = spec }),
            Secrets = [.. draft.Stack.Secrets.Select(secret => new DataEntry { Name = secret.Name! })],
            Configs = [.. draft.Stack.Configs.Select(config => new DataEntry { Name = config.Name! })],
        });
        if (answer.Conflicts is { Count: > 0 } conflicts)
        {
            throw new CliException(
                $"{draft.Stack.Name} is a staging copy, and these files would give it what belongs to {answer.CopyOf}:"
                + string.Concat(conflicts.Select(conflict => $"\n  {conflict}"))
                + "\nNothing was deployed. Give the copy its own values, by variables or a further file. "
                + $"The names of its restored volumes begin with {draft.Stack.Name}_.");
        }
    }
}
