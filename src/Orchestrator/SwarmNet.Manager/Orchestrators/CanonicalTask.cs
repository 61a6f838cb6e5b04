using Google.Protobuf;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// One form of all specifications that mean the same: what clients leave out, send empty, or send as its default. It is only compared,
/// never stored, so that specifications stored in any form keep their tasks.
/// </summary>
internal static class CanonicalTask
{
    /// <summary>The canonical form of <paramref name="spec"/>: a copy.</summary>
    public static TaskSpec Of(TaskSpec spec)
    {
        var canonical = ServiceDefaults.Apply(spec);
        canonical.LogDriver = Given(canonical.LogDriver);
        if (canonical.Restart.Window is { Seconds: 0, Nanos: 0 })
        {
            canonical.Restart.Window = null;
        }

        if (canonical.Container is { } container)
        {
            container.PullOptions = Given(container.PullOptions);
            container.Healthcheck = Of(container.Healthcheck);
            container.Privileges = Of(container.Privileges);
            foreach (var mount in container.Mounts)
            {
                mount.BindOptions = Given(mount.BindOptions);

                // Docker stores the JSON text "null" for a tmpfs without further options.
                mount.TmpfsOptions?.Options = TmpfsMountOptions.Write(TmpfsMountOptions.Read(mount.TmpfsOptions.Options));
                mount.TmpfsOptions = Given(mount.TmpfsOptions);
                if (mount.VolumeOptions is { } volume)
                {
                    volume.DriverConfig = Given(volume.DriverConfig);
                    mount.VolumeOptions = Given(volume);
                }
            }
        }

        return canonical;
    }

    /// <summary>The canonical form of an endpoint's specification: never null.</summary>
    public static EndpointSpec Of(EndpointSpec? spec) => spec ?? new EndpointSpec();

    // Docker stores a zero for each time that is not set.
    private static HealthConfig? Of(HealthConfig? check)
    {
        if (check is not null)
        {
            (check.Interval, check.Timeout) = (Given(check.Interval), Given(check.Timeout));
            (check.StartPeriod, check.StartInterval) = (Given(check.StartPeriod), Given(check.StartInterval));
        }

        return Given(check);
    }

    private static Privileges? Of(Privileges? privileges)
    {
        if (privileges is not null)
        {
            privileges.CredentialSpec = Given(privileges.CredentialSpec);
            privileges.SelinuxContext = Given(privileges.SelinuxContext);
            privileges.Seccomp = Given(privileges.Seccomp);
            privileges.Apparmor = Given(privileges.Apparmor);
        }

        return Given(privileges);
    }

    /// <summary>Null for a section that says nothing.</summary>
    private static T? Given<T>(T? section)
        where T : class, IMessage<T> => section?.CalculateSize() > 0 ? section : null;
}
