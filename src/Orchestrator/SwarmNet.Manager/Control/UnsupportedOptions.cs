using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

/// <summary>What Docker's API can ask for and nodes would not do: refused in a sentence when the service is made, not ignored and not failed at every task.</summary>
internal static class UnsupportedOptions
{
    public static void Check(ServiceSpec spec)
    {
        if (Find(spec, spec.Task.Container) is { } sentence)
        {
            throw Refuse.Unimplemented(sentence);
        }
    }

    private static string? Find(ServiceSpec spec, ContainerSpec container)
    {
        if (container.Isolation != ContainerSpec.Types.Isolation.Default)
        {
            return "ContainerSpec: isolation is for Windows containers, and nodes run Linux ones: create the service without it";
        }

        if (container.Privileges?.CredentialSpec is not null)
        {
            return "ContainerSpec: credential specs are for Windows containers, and nodes run Linux ones: create the service without one";
        }

        if (container.Privileges?.SelinuxContext is { Disable: false } label && (label.User + label.Role + label.Type + label.Level).Length > 0)
        {
            return "ContainerSpec: SELinux labels are not supported: create the service without an SELinuxContext, or with Disable alone";
        }

        if (spec.Task.LogDriver is { } log && (log.Name.Length == 0 || LogDriverOptions.Drivers.Contains(log.Name)))
        {
            try
            {
                _ = LogDriverOptions.Parse(log);
            }
            catch (FormatException e)
            {
                return $"TaskSpec: {e.Message}";
            }
        }

        return null;
    }
}
