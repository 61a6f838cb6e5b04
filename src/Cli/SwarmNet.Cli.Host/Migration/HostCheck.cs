using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Features.Migration;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Migration;

/// <summary>Examines a host while Docker runs, and changes nothing.</summary>
/// <param name="host">The host.</param>
/// <param name="findings">Gets the result.</param>
/// <param name="isEarly">Whether this is only a check, which may come before it is this host's turn.</param>
internal sealed class HostCheck(MigratingHost host, Findings findings, bool isEarly)
{
    // For the daemon's own state, and for what the tasks write until Docker stops.
    private const long ReserveBytes = 64 << 20;

    // The estimate assumes a slow disk.
    private const long BytesPerSecond = 50 << 20;
    private const long FilesPerSecond = 20_000;
    private const long StartSeconds = 5;
    private const long RecentNs = 60_000_000_000;

    private List<string> OutOfTurn => isEarly ? findings.Warnings : findings.Obstacles;

    /// <summary>Returns the journal with which the migration begins, or continues after <paramref name="earlier"/>.</summary>
    public MigrationJournal Run(MigrationJournal? earlier)
    {
        var (docker, own) = (host.Docker.Get<EngineInfo>("/info"), host.Own.Get<EngineInfo>("/info"));
        var journal = Describe(docker, earlier);
        if (own.DockerRootDir != host.Root)
        {
            throw new CliException(
                $"The daemon's data root is {own.DockerRootDir}, not {host.Root}. Name its file with --config-file.");
        }

        if (own.Name != docker.Name)
        {
            findings.Losses.Add(
                $"The node's hostname changes from {docker.Name} to {own.Name}. Set the daemon's \"hostname\".");
        }

        foreach (var unit in
            ((string[])[DockerService.Unit, "swarm.service"]).Where(unit => DockerService.Ask("is-active", unit).Code != 0))
        {
            findings.Obstacles.Add($"systemd does not run {unit}, so the migration could not stop and start it.");
        }

        _ = host.MergeSettings(findings);
        var containers = MigratingHost.Containers(host.Docker);
        var running = containers.FindAll(container => container.State.Running);
        ContainerCheck.Tasks(running, findings);
        journal = journal with { Containers = new ContainerSurvey(host, journal.DockerRoot).Plan(containers, findings) };
        CheckNetworks();
        findings.Warnings.AddRange(MigrationFirewall.FindDoubts(knowsPorts: journal.Managers is not null));
        var grace = new DockerNode(journal.DockerRoot).SlowTasks().Select(task => (long)task.Grace.TotalSeconds).Append(0).Max();
        CheckVolumes(
            journal with { Volumes = MigratingHost.Volumes(host.Docker) }, own, containers, grace + ContainerCheck.StopSeconds(running));
        try
        {
            if (journal.Managers is not null)
            {
                CheckSwarm(journal);
            }

            host.Request(MigrationAction.Check, journal);
            return journal.Managers is null ? journal with { WasManager = host.Request(MigrationAction.Ask, journal).WasManager }
                : journal;
        }
        catch (Exception e) when (e is MigrationException or CopyException or EngineException)
        {
            (e is EngineException { Status: 501 } ? OutOfTurn : findings.Obstacles).Add(e.Message);
            return journal;
        }
    }

    private MigrationJournal Describe(EngineInfo docker, MigrationJournal? earlier)
    {
        var swarm = docker.Swarm;
        if (swarm.LocalNodeState != "active")
        {
            throw new CliException(swarm.LocalNodeState == "locked" ? "Docker is locked. Run \"docker swarm unlock\" first."
                : $"Docker is not an active node of a swarm: its state is {swarm.LocalNodeState}. {swarm.Error}".TrimEnd());
        }

        // From the hand-over on, Docker no longer shows what the roles, availabilities and units were.
        if (earlier is { Step: >= MigrationStep.HandOver })
        {
            return earlier.NodeId == swarm.NodeID && earlier.Managers is not null == swarm.ControlAvailable ? earlier
                : throw new CliException(
                    "Docker's node or role has changed since this migration began. Run \"swarm migrate --back\" first.");
        }

        return new MigrationJournal
        {
            Step = earlier?.Step ?? MigrationStep.CopySettings,
            NodeId = swarm.NodeID,
            DockerRoot = docker.DockerRootDir,
            DockerExecRoot = DockerService.Settings()["exec-root"]?.ToString() ?? "/var/run/docker",
            Units = DockerService.Units(),
            Managers = !swarm.ControlAvailable ? null : host.Docker.GetAll<EngineNode>("/nodes")
                .Where(node => node.Role == "manager").OrderBy(node => node.ID, StringComparer.Ordinal)
                .ToDictionary(node => node.ID, node => node.Availability),
            WasManager = false,
            Volumes = earlier?.Volumes ?? [],
            Tasks = earlier?.Tasks ?? [],
            Images = earlier?.Images ?? [],
        };
    }

    private void CheckSwarm(MigrationJournal journal)
    {
        var nodes = host.Docker.GetAll<EngineNode>("/nodes");
        ContainerCheck.Managers(nodes, journal.NodeId, findings);

        // A new leader would stop the global tasks that the demoted managers no longer match.
        if (nodes.Find(node => node.IsLeader) is { } leader && leader.ID != journal.NodeId)
        {
            OutOfTurn.Add($"This manager is not the leader. Migrate {leader.Hostname} first.");
        }
        else if (journal.Managers!.Count > 1)
        {
            findings.Effects.Add("The other managers become workers until they are migrated. Their tasks keep running, "
                + "but those that need a manager's API get no answers until then.");
        }

        var migration = host.ReadStore(journal);
        var store = migration.Store;
        if (store.Clusters[0].RootCa.RootRotation is not null)
        {
            findings.Obstacles.Add("The swarm's CA is being rotated. Wait until \"docker info\" shows that the rotation has ended.");
        }

        findings.Effects.Add($"The leader takes the swarm over. Nodes: {store.Nodes.Count}, services: {store.Services.Count}, "
            + $"networks: {store.Networks.Count}, secrets: {store.Secrets.Count}, configs: {store.Configs.Count}.");
        findings.Losses.AddRange(migration.LeftOut.Select(line => $"Left out, with its tasks: {line}"));
        findings.Losses.AddRange(MigrationFirewall.FindLosses(store));
        findings.Warnings.AddRange(MigrationWarnings.OfObjects(store));
        findings.Warnings.AddRange(store.Tasks
            .Where(task => task is { JobIteration: not null, Status.State: Protocol.TaskState.Running })
            .Select(task =>
                $"A task of the job {task.ServiceAnnotations?.Name} is running. It starts over if its host is migrated meanwhile.")
            .Distinct());
    }

    private void CheckNetworks()
    {
        var present = host.Own.GetAll<EngineNetwork>("/networks").Select(network => network.Name).ToHashSet();
        var networks = host.Docker.GetAll<EngineNetwork>("/networks");
        if (networks.Exists(network => network.Options.Has("encrypted")))
        {
            findings.Warnings.Add("Docker may leave the IPsec rules of its encrypted networks behind. Reboot this host afterwards.");
        }

        findings.Losses.AddRange(networks
            .Where(network => network.ConfigOnly && !present.Contains(network.Name))
            .Select(network =>
                $"Tasks that need the local network {network.Name} stay down. Create it with \"swarm network create\"."));
    }

    private void CheckVolumes(MigrationJournal journal, EngineInfo own, List<ContainerDetails> containers, long stopSeconds)
    {
        var drivers = (own.Plugins.Volume ?? []).ToHashSet();
        var present = MigratingHost.Volumes(host.Own).Select(volume => volume.Name).ToHashSet();
        ContainerCheck.Volumes(journal.Volumes, present, drivers, Directory.Exists, findings);
        var copied = journal.Volumes.FindAll(volume => volume.IsCopied() && Directory.Exists(volume.DataIn(journal.DockerRoot)));
        if (copied.Count > 0
            && Programs.Find("rsync") is null)
        {
            findings.Obstacles.Add("Copying volumes needs rsync. Install it.");
        }

        var store = Path.Combine(host.Root, "volumes");
        if (copied.Find(volume => volume.Options.Count > 0) is { } bounded && !ProjectQuota.IsEnforced(store))
        {
            findings.Obstacles.Add($"Volume {bounded.Name} has a size, so {store} must be on a file system with project quotas.");
        }

        var recent = ((DateTime.UtcNow - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick) - RecentNs;
        var (bytes, changing, files) = (0L, 0L, 0L);
        foreach (var entries in copied.Select(volume => FileListing.Of(volume.DataIn(journal.DockerRoot), isLive: true).Values))
        {
            bytes += FileListing.Bytes(entries);
            changing += FileListing.Bytes(entries.Where(entry => entry.ChangedNs > recent));
            files += entries.Count;
        }

        var images = new ImageCopy(host, journal.Containers).Missing(containers).DistinctBy(image => image.DockerId)
            .Select(image => image.Bytes).ToList();
        var staged = Directory.Exists(host.Staged.Folder) ? FileListing.Bytes(FileListing.Of(host.Staged.Folder, isLive: true).Values) : 0;

        // An image is there three times while it is loaded. The volumes may have a file system of their own.
        var (forVolumes, forImages) = (Math.Max(bytes - staged, 0), images.Sum() + (2 * images.Append(0).Max()));
        (string Folder, long Bytes)[] needs =
            FileListing.StatusOf($"{store}/.")?.Id.Device == FileListing.StatusOf($"{host.Root}/.")?.Id.Device
            ? [(host.Root, forVolumes + forImages)]
            : [(host.Root, forImages), (store, forVolumes)];
        foreach (var (folder, needed) in needs)
        {
            if (new DriveInfo(folder).AvailableFreeSpace is var free && free < needed + ReserveBytes)
            {
                findings.Obstacles.Add(
                    $"{folder} has {Humanize.Size(free)} free, and the copies need {Humanize.Size(needed + ReserveBytes)}.");
            }
        }

        findings.Effects.Add($"Volumes ({journal.Volumes.Count}, {Humanize.Size(bytes)}) and images ({images.Count}, "
            + $"{Humanize.Size(images.Sum())}) are copied while Docker runs.");
        findings.Effects.Add($"The tasks are down for about {StartSeconds + (changing / BytesPerSecond) + (files / FilesPerSecond)} s, "
            + $"plus the time that they take to stop (at most {stopSeconds} s) and to start.");
    }
}
