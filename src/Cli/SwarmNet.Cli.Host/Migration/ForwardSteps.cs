using System.Text.Json.Nodes;
using static SwarmNet.Cli.Migration.MigratingHost;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Migration;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Migration;

/// <summary>Carries out the steps from Docker to SwarmNet.</summary>
/// <param name="host">The host.</param>
/// <param name="isForced">Whether losses are accepted.</param>
/// <param name="checkedNow">What this command's check has printed; null if the command continues after Docker has stopped.</param>
internal sealed class ForwardSteps(MigratingHost host, bool isForced, Findings? checkedNow)
{
    public MigrationJournal Perform(MigrationStep step, MigrationJournal journal)
    {
        switch (step)
        {
            case MigrationStep.CopySettings:
                host.Say("Copying Docker's settings.");
                host.SaveSettings(host.MergeSettings(new Findings()));
                break;
            case MigrationStep.CopyImages:
                host.Say("Copying images.");
                return journal with { Images = new ImageCopy(host, journal.Containers).Run(Containers(host.Docker), journal.Images) };
            case MigrationStep.CopyVolumes:
                host.Say("Copying volumes while Docker runs.");
                CopyAhead(journal);
                break;
            case MigrationStep.HandOver:
                host.Say(journal.Managers is null ? "Asking the managers to keep this node's tasks."
                    : "Making this node Docker's only manager.");
                HandOver(journal);
                return Inventory(journal);
            case MigrationStep.StopDocker:
                host.Say("Stopping Docker.");
                new GracefulStop(new DockerNode(journal.DockerRoot), host.Say).Run(() => DockerService.Stop(journal.Units));
                RequireDockerStopped(journal);
                DockerService.RemoveTunnels(journal.DockerExecRoot);
                break;
            case MigrationStep.RestartDaemon:
                host.Say("Restarting the daemon with the new settings.");
                DockerService.Systemctl("restart", "swarm.service");
                Until("the daemon answers", () => host.Own.Get("/version").Exists);
                break;
            case MigrationStep.FinishVolumes:
                host.Say("Copying what has changed in the volumes, and verifying them.");
                FinishVolumes(journal);
                break;
            case MigrationStep.TakeOver:
                host.Say($"Taking over node {journal.NodeId}.");
                new ContainerCopies(host, journal).ReserveSubnets();
                TakeOver(journal);
                break;
            default:
                host.Say(journal.Containers is { Count: > 0 } ? "Starting the standalone containers, and waiting for the tasks."
                    : "Waiting for the tasks.");
                var failed = new ContainerCopies(host, journal).Start();
                AwaitTasks(journal);
                RequireStarted(failed);
                break;
        }

        return journal;
    }

    private static bool IsAnonymous(string name) => name.Length == 64 && name.All(char.IsAsciiHexDigitLower);

    private static JsonObject Body(SourceVolume volume) => new JsonObject().With("Name", volume.Name).With("Driver", volume.Driver)
        .With("DriverOpts", volume.Options).With("Labels", volume.Labels);

    /// <summary>Docker's volumes. Those of plugins have no data to copy, and are registered with the daemon at once.</summary>
    private List<SourceVolume> ListVolumes()
    {
        var volumes = Volumes(host.Docker);
        volumes.FindAll(volume => volume.Driver != "local").ForEach(volume => host.Own.Post("/volumes/create", Body(volume)));
        return volumes;
    }

    private void CopyAhead(MigrationJournal journal)
    {
        var volumes = ListVolumes();

        // The second pass takes what has changed during the first, which may have been long.
        host.Staged.Copy(journal.DockerRoot, volumes, isLive: true);
        host.Staged.Copy(journal.DockerRoot, volumes, isLive: true);
    }

    private void HandOver(MigrationJournal journal)
    {
        if (journal.Managers is not { } managers)
        {
            host.Request(MigrationAction.HoldForSwarmNet, journal);
        }
        else if (managers.Count > 1)
        {
            // Managers that kept a quorum would start this node's tasks a second time.
            // Docker does not enforce constraints on a paused node, so tasks that need a manager stay.
            foreach (var id in managers.Keys.Where(id => managers[id] == "active"))
            {
                SetNode(host.Docker, id, "Availability", "pause");
            }

            foreach (var id in managers.Keys.Where(id => id != journal.NodeId))
            {
                SetNode(host.Docker, id, "Role", "worker");
                Until($"node {id} has left Docker's managers", () => !host.Docker.Get<EngineNode>($"/nodes/{id}").IsManager);
            }
        }

        if (journal.Managers is not null)
        {
            Until("Docker has no other manager", () =>
                !MigrationWarnings.OtherManagers(host.ReadStore(journal).Store, journal.NodeId).Any());
        }

        // The copies may have taken hours, and this is the last moment at which a refusal costs nothing.
        host.Request(MigrationAction.Check, journal);
    }

    /// <summary>Records what only a running Docker can tell.</summary>
    private MigrationJournal Inventory(MigrationJournal journal)
    {
        var containers = Containers(host.Docker);
        var carried = PlanAgain(journal, containers);
        return journal with
        {
            Containers = carried,
            Images = new ImageCopy(host, carried).Run(containers, journal.Images),
            Volumes = ListVolumes(),
            Tasks = containers.Where(one => one.State.Running && ContainerCheck.TaskOf(one).Length > 0)
                .OrderBy(ContainerCheck.TaskOf, StringComparer.Ordinal).ToDictionary(ContainerCheck.TaskOf, ContainerCheck.NameOf),
        };
    }

    /// <summary>Containers may have been started, replaced or written to since the check.</summary>
    private List<CarriedContainer> PlanAgain(MigrationJournal journal, List<ContainerDetails> containers)
    {
        var findings = new Findings();
        var carried = new ContainerSurvey(host, journal.DockerRoot).Plan(containers, findings);
        var losses = findings.Losses.Except(checkedNow?.Losses ?? []).ToList();
        losses.ForEach(loss => host.Say($"  {loss}"));
        return isForced || losses.Count == 0 ? carried
            : throw new CliException("This is new since the check. Docker keeps running. Correct it, or accept it with --force.");
    }

    /// <summary>The <c>--force</c> of the first command does not cover this, because its check could not name these containers.</summary>
    private void RequireStarted(List<string> failed)
    {
        if (failed.Count == 0)
        {
            return;
        }

        host.Say("These standalone containers do not run:");
        failed.ForEach(line => host.Say($"  {line}"));
        if (!isForced || checkedNow is not null)
        {
            throw new CliException("Not all containers run. Correct the cause, or continue with --force to go on without them.");
        }
    }

    private void FinishVolumes(MigrationJournal journal)
    {
        RequireDockerStopped(journal);

        // Tasks may have created volumes, and removed anonymous ones, since Docker listed them.
        var volumes = journal.Volumes.FindAll(volume => !IsAnonymous(volume.Name) || StoredPath.IsFolder(volume.DataIn(journal.DockerRoot)));
        foreach (var folder in Directory.GetDirectories(Path.Combine(journal.DockerRoot, "volumes")))
        {
            if (Path.GetFileName(folder) is var name && !volumes.Exists(volume => volume.Name == name)
                && StoredPath.IsFolder($"{folder}/_data"))
            {
                volumes.Add(!StoredPath.IsFile($"{folder}/opts.json") ? new SourceVolume(name, "local", [], [])
                    : throw new CliException($"Volume {name} was created while Docker stopped. Go back, and migrate again."));
            }
        }

        host.Say($"  {Humanize.Size(host.Staged.Copy(journal.DockerRoot, volumes, isLive: false))} had changed.");
    }

    private void TakeOver(MigrationJournal journal)
    {
        var swarm = host.Own.Get<EngineInfo>("/info").Swarm;
        if (swarm.NodeID == journal.NodeId)
        {
            return;
        }

        if (swarm.LocalNodeState is "locked" or "error")
        {
            throw new CliException(swarm.Error);
        }

        RequireDockerStopped(journal);
        if (journal.Managers is not null)
        {
            _ = host.ReadStore(journal);
        }

        try
        {
            host.Request(MigrationAction.TakeOver, journal);
        }
        catch (Client.EngineException) when (host.Own.Get<EngineInfo>("/info").Swarm.NodeID == journal.NodeId)
        {
            // The daemon has finished the request of a command that was killed.
        }
    }

    private void AwaitTasks(MigrationJournal journal)
    {
        host.Staged.Discard();
        var waiting = new Dictionary<string, string>(journal.Tasks);
        var haveStarted = TryUntil(
            () =>
            {
                host.Own.GetAll<ContainerSummary>("/containers/json?all=1").FindAll(one => one.State is "running" or "exited")
                    .ForEach(one => waiting.Remove(one.Labels.ValueOf(TaskLabel)));
                return waiting.Count == 0;
            },
            out _);
        if (!haveStarted)
        {
            host.Say($"  These tasks have not started here: {string.Join(", ", waiting.Values)}. Run \"swarm why\" on a manager.");
        }

        if (journal.WasManager)
        {
            Until(
                "this node is a manager again",
                () => host.Own.Get<EngineNode>($"/nodes/{journal.NodeId}").Reachability == "reachable");
        }
    }
}
