using System.Text.Json.Nodes;
using static SwarmNet.Cli.Migration.MigratingHost;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Migration;
using SwarmNet.Grammar.Labels;
using TaskResponse = Docker.DotNet.Models.TaskResponse;

namespace SwarmNet.Cli.Migration;

/// <summary>Carries out the steps from SwarmNet back to Docker. The host that took the swarm over goes last.</summary>
internal sealed class BackSteps(MigratingHost host)
{
    // By then, the leader has told the tasks of a drained node to stop.
    private static readonly TimeSpan s_drainTime = TimeSpan.FromSeconds(5);

    /// <summary>Refuses before anything is changed, or asks for the unlock key that the last steps need.</summary>
    public void Check(MigrationJournal journal)
    {
        if (!MigrationOrder.HasTakenOver(journal.Step))
        {
            return;
        }

        var swarm = host.Own.Get<EngineInfo>("/info").Swarm;
        if (swarm.LocalNodeState == "locked")
        {
            throw new CliException("This manager is locked. Run \"swarm unlock\" first.");
        }

        if (swarm.NodeID is { Length: > 0 } id && id != journal.NodeId)
        {
            throw new CliException("This host has joined another swarm since its migration. Leave that first.");
        }

        using var certificate = new DockerNode(journal.DockerRoot).PublicCertificate();
        if (certificate.NotAfter < DateTime.Now)
        {
            throw new CliException("Docker's node certificate has expired, so Docker could not return to the swarm.");
        }

        if (journal.Managers is not null && swarm.NodeID.Length > 0)
        {
            RequireLast(journal);
        }
    }

    public MigrationJournal Perform(MigrationStep step, MigrationJournal journal)
    {
        var (hasTakenOver, returned) = (MigrationOrder.HasTakenOver(journal.Reached), new ReturnedVolumes(host.Root, journal));
        switch (step)
        {
            case MigrationStep.ReturnVolumes when journal.ReturnsData:
                host.Say("Copying volumes back while the tasks run.");
                returned.Copy(Volumes(host.Own), isLive: true);
                break;
            case MigrationStep.HandBack when hasTakenOver && host.Own.Get<EngineInfo>("/info").Swarm.NodeID == journal.NodeId:
                host.Say("Handing this node back.");
                HandBack(journal);
                break;
            case MigrationStep.StopTasks when hasTakenOver:
                new ContainerCopies(host, journal).Stop();
                host.Say("Stopping SwarmNet's tasks.");
                StopTasks();
                break;
            case MigrationStep.FinishReturn when journal.ReturnsData:
                host.Say("Copying what has changed in the volumes, and verifying them.");
                return journal with { Returned = returned.Copy(Volumes(host.Own), isLive: false) };
            case MigrationStep.SwapVolumes when journal.Returned is { Count: > 0 }:
                host.Say("Giving Docker the newer volumes. Its own stay beside them, as _data.replaced-TIME.");
                DockerService.Stop(journal.Units);
                RequireDockerStopped(journal);
                returned.Swap(TimeProvider.System.GetUtcNow());
                break;
            case MigrationStep.StartDocker when journal.Reached >= MigrationStep.StopDocker:
                host.Say("Starting Docker.");
                DockerService.Start(journal.Units);
                Until("Docker answers", () =>
                    DockerService.Answers && host.Docker.Get<EngineInfo>("/info").DockerRootDir == journal.DockerRoot);
                break;
            case MigrationStep.RestoreRoles:
                host.Staged.Discard();
                if (journal.Reached >= MigrationStep.HandOver)
                {
                    host.Say("Waiting for Docker's swarm.");
                    RestoreRoles(journal);
                }

                if (journal.Reached >= MigrationStep.StopDocker && new ContainerCopies(host, journal).StartOriginals() is [_, ..] failed)
                {
                    throw new CliException(
                        $"These containers do not run in Docker. Correct the cause, or remove them. {string.Join("; ", failed)}");
                }

                break;
            default:
                break;
        }

        return journal;
    }

    /// <summary>Returns Docker's store, if Docker can take the swarm back without running a task twice.</summary>
    private Protocol.StoreSnapshot RequireLast(MigrationJournal journal)
    {
        var others = host.Own.GetAll<EngineNode>("/nodes").FindAll(node => node.ID != journal.NodeId && node.SwarmNet is not null);
        if (others.Count > 0)
        {
            throw new CliException(
                "This host goes back last. These nodes still run SwarmNet, and Docker would start their tasks a second time: "
                + $"{string.Join(", ", others.Select(node => node.Hostname))}. "
                + "Run \"swarm migrate --back\" on them, or remove those that are gone for good.");
        }

        var store = host.ReadStore(journal).Store;
        return host.Own.Get<EngineSwarm>("/swarm").TLSInfo.TrustRoot == store.Clusters[0].RootCa.CaCert.ToStringUtf8() ? store
            : throw new CliException("The swarm's CA has been rotated, so the other nodes would not accept Docker's manager.");
    }

    private void HandBack(MigrationJournal journal)
    {
        if (journal.Managers is null)
        {
            host.Request(MigrationAction.HoldForDocker, journal);
            if (host.Own.Get<EngineInfo>("/info").Swarm.ControlAvailable)
            {
                Until("this node is a worker", () =>
                {
                    if (!host.Own.Get<EngineInfo>("/info").Swarm.ControlAvailable)
                    {
                        return true;
                    }

                    SetNode(host.Own, journal.NodeId, "Role", "worker");
                    return false;
                });
            }

            return;
        }

        StopUnknownTasks(journal);
    }

    /// <summary>
    /// Docker's manager would start replacements beside the tasks that it does not know. Nothing moves, as all nodes are paused first.
    /// Docker's own store has none of these changes.
    /// </summary>
    private void StopUnknownTasks(MigrationJournal journal)
    {
        var known = RequireLast(journal).Tasks.Select(task => task.Id).ToHashSet();
        host.Say("Pausing the nodes, and draining those with tasks that Docker does not know. "
            + "If you stay with SwarmNet, run \"swarm node update --availability active NODE\" for each.");
        host.Own.GetAll<EngineNode>("/nodes").FindAll(node => node.Availability == "active")
            .ForEach(node => SetNode(host.Own, node.ID, "Availability", "pause"));
        var start = TimeProvider.System.GetTimestamp();
        Until("the tasks that Docker does not know have stopped", () =>
        {
            var others = host.Own.GetAll<EngineNode>("/nodes").Where(node => node.State != "down" && node.ID != journal.NodeId)
                .Select(node => node.ID).ToHashSet();
            var unknown = host.Own.GetAll<TaskResponse>("/tasks").FindAll(task =>
                !known.Contains(task.ID) && task.ServiceId.Length > 0 && others.Contains(task.NodeId)
                && task.State is "assigned" or "accepted" or "preparing" or "ready" or "starting" or "running");
            foreach (var id in unknown.Select(task => task.NodeId).Distinct())
            {
                SetNode(host.Own, id, "Availability", "drain");
            }

            // A task whose data cannot move keeps running on a drained node.
            if (TimeProvider.System.GetElapsedTime(start) > s_drainTime)
            {
                foreach (var id in unknown.Where(task => task.Desired == "running").Select(task => task.ServiceId).Distinct())
                {
                    StopService(id);
                }
            }

            return unknown.Count == 0;
        });
    }

    private void StopService(string id)
    {
        var stored = host.Own.Get($"/services/{id}");
        if (stored.Read<EngineService>() is var service && !SpecParts.IsStopped(service.Spec))
        {
            host.Say($"Stopping {service.Name}, because Docker does not know one of its tasks. "
                + $"If you stay with SwarmNet, run \"swarm service start {service.Name}\".");
            ServiceCommands.Send(
                host.Own, stored, spec => (spec.Labels ??= new Dictionary<string, string>())[KnownLabels.Stopped.Name] = "true");
        }
    }

    private void StopTasks()
    {
        try
        {
            host.Own.Post("/swarm/leave?force=1");
        }
        catch (EngineException) when (host.Own.Get<EngineInfo>("/info").Swarm.LocalNodeState == "inactive")
        {
            // It has left already, or never entered.
        }

        // A takeover that failed may have left some.
        foreach (var task in host.Own.GetAll<ContainerSummary>("/containers/json").Where(one => one.Labels.ValueOf(TaskLabel).Length > 0))
        {
            host.Own.Post($"/containers/{task.Id}/stop");
        }
    }

    private void RestoreRoles(MigrationJournal journal)
    {
        if (journal.Managers is not { } managers)
        {
            ReleaseHold(journal);
            return;
        }

        Until("Docker's manager has started", () => host.Docker.Get<EngineInfo>("/info").Swarm.LocalNodeState is "locked" or "active");
        if (host.Docker.Get<EngineInfo>("/info").Swarm.LocalNodeState == "locked")
        {
            host.Docker.Post("/swarm/unlock", new JsonObject().With("UnlockKey", host.UnlockKey().ToString()));
        }

        List<string> ids = [];
        Until("Docker has a leader", () => (ids = [.. host.Docker.GetAll<EngineNode>("/nodes").Select(node => node.ID)]).Count > 0);
        ids.RemoveAll(id => !managers.ContainsKey(id));
        ids.ForEach(id => SetNode(host.Docker, id, "Role", "manager"));

        // Paused until then, or Docker would move the tasks that need a manager.
        Until("Docker's managers have rejoined", () => ids.Select(id => host.Docker.Get<EngineNode>($"/nodes/{id}"))
            .All(node => node.Reachability == "reachable" || node.State == "down"));
        ids.FindAll(id => managers[id] == "active").ForEach(id => SetNode(host.Docker, id, "Availability", "active"));
    }

    /// <summary>A hold for SwarmNet becomes one for Docker, which ends as soon as Docker has connected.</summary>
    private void ReleaseHold(MigrationJournal journal)
    {
        try
        {
            host.Request(MigrationAction.HoldForDocker, journal);
        }
        catch (EngineException e) when (e.Status == 501)
        {
            // The managers run Docker, which holds nothing.
        }
    }
}
