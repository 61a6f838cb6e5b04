using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>What commands read of <c>GET /info</c>. <c>TaskEngine</c> and <c>TaskNetworkSetup</c> are SwarmNet's.</summary>
internal sealed record EngineInfo(
    string ID, string Name, string ServerVersion, string DockerRootDir, SwarmInfo Swarm, List<string> Labels, List<string> Warnings,
    long Containers, long ContainersRunning, long ContainersPaused, long ContainersStopped, long Images,
    string Driver, IList<IList<string>> DriverStatus, string LoggingDriver, string CgroupDriver, string CgroupVersion, PluginsInfo Plugins,
    string TaskEngine, string TaskNetworkSetup, IDictionary<string, EmptyStruct> Runtimes, string DefaultRuntime,
    string InitBinary, Commit ContainerdCommit, Commit RuncCommit, Commit InitCommit, List<string> SecurityOptions,
    string KernelVersion, string OperatingSystem, string OSType, string Architecture, long NCPU, long MemTotal,
    bool Debug, bool ExperimentalBuild, bool LiveRestoreEnabled, ServiceConfig RegistryConfig);
