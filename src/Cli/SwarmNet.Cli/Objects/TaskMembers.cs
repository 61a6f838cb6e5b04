using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>Parts of a task that may be absent. They read as empty then, and so do all parts of a null task.</summary>
internal static class TaskMembers
{
    extension(TaskResponse? task)
    {
        public string NodeId => task?.NodeID ?? "";

        public string ServiceId => task?.ServiceID ?? "";

        public long SlotNumber => task?.Slot ?? 0;

        public ulong VersionIndex => task?.Version?.Index ?? 0;

        /// <summary>The engine's word, such as <c>running</c>.</summary>
        public string State => TaskStateConverter.WordOf(task?.Status?.State);

        /// <summary>The engine's word for the desired state.</summary>
        public string Desired => TaskStateConverter.WordOf(task?.DesiredState);

        public string Error => task?.Status?.Err ?? "";

        public string Message => task?.Status?.Message ?? "";

        public DateTimeOffset Created => task?.CreatedAt ?? default(DateTimeOffset);

        /// <summary>When the status last changed.</summary>
        public DateTimeOffset Timestamp => task?.Status?.Timestamp ?? default(DateTimeOffset);

        public ContainerSpec Container => task?.Spec?.ContainerSpec ?? new();

        public string ContainerId => task?.Status?.ContainerStatus?.ContainerID ?? "";

        public long ExitCode => task?.Status?.ContainerStatus?.ExitCode ?? 0;

        /// <summary>The ports that it has published in host mode.</summary>
        public IList<PortConfig> Ports => task?.Status?.PortStatus?.Ports ?? [];
    }
}
