using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>Parts of a service that may be absent. They read as empty then, and a change to such an empty part is lost.</summary>
internal static class ServiceMembers
{
    extension(SwarmService? service)
    {
        public string Name => service?.Spec?.Name ?? "";

        public ulong VersionIndex => service?.Version?.Index ?? 0;

        public IDictionary<string, string> Labels => service?.Spec?.Labels ?? new Dictionary<string, string>();

        public ServiceMode Mode => service?.Spec?.Mode ?? new();

        public TaskSpec Template => service?.Spec?.TaskTemplate ?? new();

        public ContainerSpec Container => service.Template.ContainerSpec ?? new();

        public string Image => service.Container.Image ?? "";

        /// <summary>The ports as the swarm has published them.</summary>
        public IList<PortConfig> Ports => service?.Endpoint?.Ports ?? [];

        public string UpdateState => service?.UpdateStatus?.State ?? "";

        public string UpdateMessage => service?.UpdateStatus?.Message ?? "";

        public bool IsJob => service.Mode is { ReplicatedJob: not null } or { GlobalJob: not null };

        /// <summary>True for global jobs too.</summary>
        public bool IsGlobal => service.Mode is { Global: not null } or { GlobalJob: not null };

        /// <summary>0 unless the mode is <c>replicated</c>.</summary>
        public long Replicas => (long)(service.Mode.Replicated?.Replicas ?? 0);
    }

    extension(PortConfig port)
    {
        public uint Published => port.PublishedPort ?? 0;

        public uint Target => port.TargetPort ?? 0;
    }
}
