using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.History;

/// <summary>The fields in which two specifications differ in meaning, by the Engine API's names.</summary>
internal static class ChangedFields
{
    public const string Replicas = "Replicas";

    private static readonly (string Name, Func<ServiceSpec, object?> Read)[] s_ofService =
    [
        (Replicas, spec => spec.Replicated), ("Mode", spec => spec.ReplicatedJob), ("Labels", spec => spec.Annotations.Labels),
        ("Networks", NetworkRules.Attachments), ("EndpointSpec", spec => spec.Endpoint), ("Resources", spec => spec.Task.Resources),
        ("Placement", spec => spec.Task.Placement), ("RestartPolicy", spec => spec.Task.Restart), ("LogDriver", spec => spec.Task.LogDriver),
        ("ForceUpdate", spec => spec.Task.ForceUpdate), ("UpdateConfig", spec => spec.Update), ("RollbackConfig", spec => spec.Rollback),
    ];

    private static readonly (string Name, Func<ContainerSpec, object?> Read)[] s_ofContainer =
    [
        ("Image", spec => spec.Image), ("Command", spec => spec.Command), ("Args", spec => spec.Args), ("Env", spec => spec.Env),
        ("Secrets", spec => spec.Secrets), ("Configs", spec => spec.Configs), ("Mounts", spec => spec.Mounts), ("Healthcheck", spec => spec.Healthcheck),
        ("ContainerLabels", spec => spec.Labels), ("Dir", spec => spec.Dir), ("User", spec => spec.User), ("Groups", spec => spec.Groups),
        ("Hostname", spec => spec.Hostname), ("Hosts", spec => spec.Hosts), ("DNSConfig", spec => spec.DnsConfig), ("RegistryAuth", spec => spec.PullOptions),
        ("StopGracePeriod", spec => spec.StopGracePeriod), ("StopSignal", spec => spec.StopSignal), ("TTY", spec => spec.Tty), ("OpenStdin", spec => spec.OpenStdin),
        ("ReadOnly", spec => spec.ReadOnly), ("Privileges", spec => spec.Privileges), ("Init", spec => spec.Init), ("Isolation", spec => spec.Isolation),
        ("Pids", spec => spec.PidsLimit), ("Sysctls", spec => spec.Sysctls), ("CapabilityAdd", spec => spec.CapabilityAdd),
        ("CapabilityDrop", spec => spec.CapabilityDrop), ("Ulimits", spec => spec.Ulimits), ("OomScoreAdj", spec => spec.OomScoreAdj),
    ];

    public static List<string> Between(ServiceSpec before, ServiceSpec after)
    {
        var (a, b) = (ServiceDefaults.Canonical(before), ServiceDefaults.Canonical(after));
        return [.. Differing(s_ofContainer, a.Task.Container ?? new(), b.Task.Container ?? new()), .. Differing(s_ofService, a, b)];
    }

    private static IEnumerable<string> Differing<T>((string Name, Func<T, object?> Read)[] fields, T a, T b) =>
        fields.Where(one => !Equals(one.Read(a), one.Read(b))).Select(one => one.Name);
}
