using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

/// <summary>The values that apply where a service says nothing (SwarmKit <c>api/defaults</c>): shown on request and compared by, never stored.</summary>
public static class ServiceDefaults
{
    /// <summary>A copy of <paramref name="spec"/> with every unset field filled.</summary>
    public static ServiceSpec Apply(ServiceSpec spec)
    {
        var filled = spec.Clone();
        filled.Task = Apply(filled.Task ?? new TaskSpec());
        filled.Update = Fill(filled.Update);
        filled.Rollback = Fill(filled.Rollback);
        filled.Endpoint ??= new EndpointSpec();
        return filled;
    }

    /// <summary>A copy of <paramref name="spec"/> with every unset field filled.</summary>
    public static TaskSpec Apply(TaskSpec spec)
    {
        var filled = spec.Clone();
        if (filled.Container is { } container)
        {
            container.StopGracePeriod ??= Seconds(10);
            container.DnsConfig ??= new ContainerSpec.Types.DNSConfig();
        }

        filled.Resources ??= new ResourceRequirements();
        filled.Resources.Limits ??= new Resources();
        filled.Resources.Reservations ??= new Resources();
        filled.Restart ??= new RestartPolicy { Condition = RestartPolicy.Types.Condition.RestartOnAny };
        filled.Restart.Delay ??= Seconds(5);
        filled.Placement ??= new Placement();
        return filled;
    }

    /// <summary>A copy of <paramref name="spec"/> in the one form of all that mean the same.</summary>
    public static ServiceSpec Canonical(ServiceSpec spec)
    {
        var canonical = Apply(spec);
        canonical.Task = CanonicalTask.Of(canonical.Task);
        return canonical;
    }

    private static UpdateConfig Fill(UpdateConfig? config)
    {
        config ??= new UpdateConfig { Parallelism = 1 };
        config.Monitor ??= Seconds(5);
        return config;
    }

    private static Duration Seconds(int seconds) => new() { Seconds = seconds };
}
