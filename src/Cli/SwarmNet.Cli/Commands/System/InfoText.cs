using Docker.DotNet.Models;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>The text of <c>info</c>.</summary>
internal static class InfoText
{
    public static void WriteServer(TextWriter output, EngineInfo info)
    {
        void Line(string text) => output.Write(text + "\n");
        void Field(string title, string value)
        {
            if (value.Length > 0)
            {
                Line($" {title}: {value}");
            }
        }

        Line($" Containers: {info.Containers}\n  Running: {info.ContainersRunning}");
        Line($"  Paused: {info.ContainersPaused}\n  Stopped: {info.ContainersStopped}");
        Line($" Images: {info.Images}");
        Field("Server Version", info.ServerVersion);
        Field("Storage Driver", info.Driver);
        foreach (var pair in info.DriverStatus)
        {
            Line($"  {pair[0]}: {pair[1]}");
        }

        Field("Logging Driver", info.LoggingDriver);
        Field("Cgroup Driver", info.CgroupDriver);
        Field("Cgroup Version", info.CgroupVersion);
        Line(" Plugins:");
        Line($"  Volume: {string.Join(' ', info.Plugins.Volume ?? [])}\n  Network: {string.Join(' ', info.Plugins.Network ?? [])}");
        Field(" Authorization", string.Join(' ', info.Plugins.Authorization ?? []));
        Field(" Log", string.Join(' ', info.Plugins.Log ?? []));
        WriteSwarm(Line, info.Swarm);
        Field("Task Engine", info.TaskEngine);
        Field(" Network Setup", info.TaskNetworkSetup);
        var runtimes = info.Runtimes.Keys.Order(StringComparer.Ordinal).ToList();
        if (runtimes.Count > 0)
        {
            Line($" Runtimes: {string.Join(' ', runtimes)}");
            Line($" Default Runtime: {info.DefaultRuntime}");
        }

        if (info.OSType == "linux" && info.InitBinary.Length > 0)
        {
            Line($" Init Binary: {info.InitBinary}");
            Line($" containerd version: {info.ContainerdCommit.ID}");
            Line($" runc version: {info.RuncCommit.ID}");
            Line($" init version: {info.InitCommit.ID}");
        }

        WriteSecurity(Line, info);
        Field("Kernel Version", info.KernelVersion);
        Field("Operating System", info.OperatingSystem);
        Field("OSType", info.OSType);
        Field("Architecture", info.Architecture);
        Line($" CPUs: {info.NCPU}\n Total Memory: {Humanize.BinarySize(info.MemTotal)}");
        Field("Name", info.Name);
        Field("ID", info.ID);
        Field("Docker Root Dir", info.DockerRootDir);
        Line($" Debug Mode: {Word(info.Debug)}");
        WriteLabels(Line, info);
        Line($" Experimental: {Word(info.ExperimentalBuild)}");
        var insecure = info.RegistryConfig.IndexConfigs.Entries.Where(index => !index.Value.Secure)
            .Select(index => index.Key).Concat(info.RegistryConfig.InsecureRegistryCIDRs ?? []).ToList();
        if (insecure.Count > 0)
        {
            Line(" Insecure Registries:");
            insecure.ForEach(registry => Line($"  {registry}"));
        }

        Line($" Live Restore Enabled: {Word(info.LiveRestoreEnabled)}\n");
    }

    private static string Word(bool value) => value ? "true" : "false";

    private static void WriteLabels(Action<string> line, EngineInfo info)
    {
        var labels = info.Labels;
        if (labels.Count > 0)
        {
            line(" Labels:");
            labels.ForEach(label => line($"  {label}"));
        }
    }

    private static void WriteSecurity(Action<string> line, EngineInfo info)
    {
        var options = info.SecurityOptions;
        if (options.Count == 0)
        {
            return;
        }

        line(" Security Options:");
        foreach (var option in options)
        {
            var pairs = option.Split(',').Select(pair => (Key: KeyValue.Cut(pair, out var value), Value: value ?? "")).ToList();
            line($"  {pairs.FirstOrDefault(pair => pair.Key == "name", (Key: option, Value: option)).Value}");
            foreach (var (key, value) in pairs.Where(pair => pair.Key == "profile"))
            {
                line($"   Profile: {value}");
            }
        }
    }

    private static void WriteSwarm(Action<string> line, SwarmInfo swarm)
    {
        line($" Swarm: {swarm.LocalNodeState}");
        if (swarm.LocalNodeState is "inactive" or "locked" or "")
        {
            return;
        }

        line($"  NodeID: {swarm.NodeID}");
        if (swarm.Error.Length > 0)
        {
            line($"  Error: {swarm.Error}");
        }

        var manager = swarm.ControlAvailable;
        line($"  Is Manager: {Word(manager)}");
        if (swarm.Cluster is { } cluster && manager && swarm.Error.Length == 0)
        {
            WriteCluster(line, swarm, cluster);
        }

        line($"  Node Address: {swarm.NodeAddr}");
        if (swarm.WireGuard is { Length: > 0 } wireGuard)
        {
            line($"  WireGuard: {wireGuard}");
        }

        if (swarm.FastPath is { Length: > 0 } fastPath)
        {
            line($"  Overlay Fast Path: {fastPath}");
        }

        if (swarm.FastPathTraffic is { Length: > 0 } traffic)
        {
            line($"  Fast Path Traffic: {traffic}");
        }

        var managers = (swarm.RemoteManagers ?? []).Select(item => item.Addr).Order(StringComparer.Ordinal).ToList();
        if (managers.Count > 0)
        {
            line("  Manager Addresses:");
            managers.ForEach(address => line($"   {address}"));
        }
    }

    private static void WriteCluster(Action<string> line, SwarmInfo swarm, ClusterInfo cluster)
    {
        line($"  ClusterID: {cluster.ID}\n  Managers: {swarm.Managers ?? 0}\n  Nodes: {swarm.Nodes ?? 0}");
        if (cluster.DefaultAddrPool is not null)
        {
            var pools = cluster.DefaultAddrPool.Select(item => item + "  ");
            line($"  Default Address Pool: {string.Concat(pools)}\n  SubnetSize: {cluster.SubnetSize}");
        }

        if (cluster.DataPathPort > 0)
        {
            line($"  Data Path Port: {cluster.DataPathPort}");
        }

        var spec = cluster.Spec;
        var (raft, authority) = (spec.Raft ?? new(), spec.CAConfig ?? new());
        line($"  Orchestration:\n   Task History Retention Limit: {spec.Orchestration?.TaskHistoryRetentionLimit ?? 0}");
        line($"  Raft:\n   Snapshot Interval: {raft.SnapshotInterval ?? 0}");
        if (raft.KeepOldSnapshots is not null)
        {
            line($"   Number of Old Snapshots to Retain: {raft.KeepOldSnapshots}");
        }

        line($"   Heartbeat Tick: {raft.HeartbeatTick}\n   Election Tick: {raft.ElectionTick}");
        line($"  Dispatcher:\n   Heartbeat Period: {Period(spec.Dispatcher?.HeartbeatPeriod)}");
        line($"  CA Configuration:\n   Expiry Duration: {Period(authority.NodeCertExpiry)}");
        line($"   Force Rotate: {authority.ForceRotate ?? 0}");
        if (authority.SigningCACert?.Length > 0)
        {
            line($"   Signing CA Certificate: \n{authority.SigningCACert.Trim()}\n");
        }

        var external = authority.ExternalCAs?.ToList() ?? [];
        if (external.Count > 0)
        {
            line("   External CAs:");
            external.ForEach(ca => line($"     {ca.Protocol}: {ca.URL}"));
        }

        line($"  Autolock Managers: {Word(spec.EncryptionConfig?.AutoLockManagers == true)}");
        line($"  Root Rotation In Progress: {Word(cluster.RootRotationInProgress)}");
    }

    private static string Period(TimeSpan? period) => Humanize.Duration(period ?? TimeSpan.Zero);
}
