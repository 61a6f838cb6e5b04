namespace SwarmNet.Compose;

/// <summary>Labels that say what the Engine API has no field for. Docker's own swarm keeps those named <c>swarmnet.</c> and does not act on them.</summary>
public static class StackLabels
{
    /// <summary>Of every object of a stack: the stack's name.</summary>
    public const string Namespace = "com.docker.stack.namespace";

    /// <summary>Of a service: its image as the file has it, before a digest was added.</summary>
    public const string Image = "com.docker.stack.image";

    /// <summary>Of a service: <c>SERVICE:started|healthy|completed[:optional]</c>, with commas between them.</summary>
    public const string DependsOn = "swarmnet.depends-on";

    /// <summary>Of a container: <c>true</c>.</summary>
    public const string Privileged = "swarmnet.privileged";

    /// <summary>Of a container: <c>HOST[:CONTAINER][:rwm]</c>, with commas between them.</summary>
    public const string Devices = "swarmnet.devices";

    /// <summary>Of a container: the items of <c>pre_stop</c> in JSON, each command as a list and each environment as a mapping.</summary>
    public const string PreStop = "swarmnet.pre-stop";

    /// <summary>Of a container: <c>always</c>, <c>missing</c> or <c>never</c>.</summary>
    public const string PullPolicy = "swarmnet.pull-policy";
}
