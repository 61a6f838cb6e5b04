using System.Text.RegularExpressions;
using Google.Protobuf;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Files;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Access;

/// <summary>The role <c>deploy</c> runs any code in its own stacks, so their tasks get nothing of a host and nothing of another stack.</summary>
public sealed partial class DeployRules(Grant grant)
{
    private const string StackLabel = "com.docker.stack.namespace";

    // The others make the daemon connect to an address or socket, or read a file, of the service's choice.
    private static readonly string[] s_logDrivers = ["", "json-file", "local", "journald", "none"];
    private static readonly string[] s_logOptions = ["max-size", "max-file", "compress", "mode", "max-buffer-size", "tag", "labels", "labels-regex", "env", "env-regex"];

    // By these a node knows its containers in a Docker engine.
    private static readonly string[] s_nodeLabels = ["swarmnet.owner", "swarmnet.files", "swarmnet.network", "swarmnet.pause", "swarmnet.pause-for"];

    /// <summary>An <see cref="Admission"/>.</summary>
    public void Admit(StoreView view, IMessage? before, IMessage? after)
    {
        if (Refusal(view, before, after) is { } refusal)
        {
            var subject = before ?? after!;
            throw Refuse.Denied(
                $"{grant.Name} (role deploy) may not {(before is null ? "create" : after is null ? "remove" : "update")} {KindOf(subject)} {StoreObject.UniqueName(subject)}: {refusal}");
        }
    }

    private string? Refusal(StoreView view, IMessage? before, IMessage? after)
    {
        if (!IsOwn(before ?? after))
        {
            return $"it is not of the stack {string.Join(" or ", grant.Stacks)} (label {StackLabel})";
        }

        if (before is not null && after is not null && StackOf(before) != StackOf(after))
        {
            return $"its label {StackLabel} must stay {StackOf(before)}";
        }

        // A new version takes the name of a secret or config that is the stack's already.
        if (before is null && !IsOwn(view.FindNamesake(after!)) && !IsNameOf(view, StackOf(after), StoreObject.UniqueName(after!)!))
        {
            return $"its name must begin with {StackOf(after)}_, and with no other stack's name";
        }

        return after switch
        {
            Service service => OfService(view, before as Service, service),
            Network network => OfNetwork(network),
            _ when before is null && StoredFile.Of(after) is { } file && Others(view).FirstOrDefault(other => file.IsNamedBy(other.Spec.Task)) is { } user =>
                $"service {user.Spec.Annotations.Name} uses it, which only an admin may change",
            _ => null,
        };
    }

    private string? OfService(StoreView view, Service? before, Service after)
    {
        var spec = after.Spec;
        if (before is not null && OperateRules.RunsTheSame(before.Spec, spec))
        {
            return null;
        }

        if (ChangesLimit(view, before?.Spec, spec))
        {
            return $"it sets, changes or lifts the label {KnownLabels.EgressLimit}, which takes an admin";
        }

        // What it had counts too: an update that fails would bring that back.
        if ((HostPowers.Of(view, spec) ?? (before is null ? null : HostPowers.Of(view, before.Spec)) ?? AskedOfNode(spec.Task)) is { } power)
        {
            return $"it has {power}, which takes an admin";
        }

        if (HostPowers.NetworksOf(view, spec).FirstOrDefault(network => !IsOwn(network) && !grant.Networks.Contains(network.Spec.Annotations.Name)) is { } foreign)
        {
            return $"network {foreign.Spec.Annotations.Name} is not its stack's, which takes a grant with --network {foreign.Spec.Annotations.Name}";
        }

        var container = spec.Task.Container;
        var files = container.Secrets.Select(secret => view.Secrets.Get(secret.SecretId)!).Concat<IMessage>(container.Configs.Select(config => view.Configs.Get(config.ConfigId)!));
        if (files.FirstOrDefault(file => !IsOwn(file) && !IsGranted(file)) is { } hidden)
        {
            return $"{KindOf(hidden)} {StoreObject.UniqueName(hidden)} is not its stack's (label {StackLabel})"
                + (hidden is Secret ? $", which takes a grant with --secret {StoreObject.UniqueName(hidden)}" : "");
        }

        // A published port takes the place of whatever the hosts serve there: SSH, a registry, the swarm itself.
        if (PortsOf(spec).Except(PortsOf(before?.Spec)).FirstOrDefault(port => !grant.Ports.Any(range => range.First <= port && port <= range.Last)) is > 0 and var taken)
        {
            return $"it publishes port {taken}, which takes a grant with --publish {taken}";
        }

        return OfVolumes(view, before, after) ?? OfCredentials(before?.Spec, container) ?? OfCredentials(before?.PreviousSpec, container);
    }

    /// <summary>Even a narrower limit of its own would keep a service from following the swarm's.</summary>
    private static bool ChangesLimit(StoreView view, ServiceSpec? before, ServiceSpec after) =>
        KnownLabels.EgressLimit.TextIn(after.Annotations.Labels) is { } own
        ? own != KnownLabels.EgressLimit.TextIn(before?.Annotations.Labels)
        : before is not null && Lift.Of(view, before, after).Exists(lift => lift.Label == KnownLabels.EgressLimit);

    /// <summary>No manager knows the nodes' volumes, so a stack's are those that have its name.</summary>
    private string? OfVolumes(StoreView view, Service? before, Service after)
    {
        if (VolumesOf(after).FirstOrDefault(name => !VolumeName().IsMatch(name) || !IsNameOf(view, StackOf(after), name)) is { } foreign)
        {
            return $"volume {foreign} is not its stack's, whose volumes are named {StackOf(after)}_NAME";
        }

        // Without the digits at their ends, for which the slot's template may stand.
        static string Stem(string name) => name.Split('{')[0].TrimEnd('0', '1', '2', '3', '4', '5', '6', '7', '8', '9');
        var added = VolumesOf(after).Except(VolumesOf(before)).Select(Stem).ToHashSet();
        return added.Count > 0 && Others(view).FirstOrDefault(other => added.Overlaps(VolumesOf(other).Select(Stem))) is { } user
            ? $"it would share a volume with service {user.Spec.Annotations.Name}, which takes an admin"
            : null;
    }

    /// <summary>An update keeps the credentials of whoever deployed before, and an engine shows them to the image's registry.</summary>
    private static string? OfCredentials(ServiceSpec? earlier, ContainerSpec container)
    {
        static string Registry(string image) => ImageParts.Split(image).Domain;

        // "e30=" is {}: a client that has none.
        return earlier?.Task.Container is { PullOptions.RegistryAuth: not ("" or "e30=") } had && had.PullOptions.Equals(container.PullOptions) && Registry(had.Image) != Registry(container.Image)
            ? $"its credentials for {Registry(had.Image)} would go to {Registry(container.Image)}; replace them with --with-registry-auth"
            : null;
    }

    private static string? AskedOfNode(TaskSpec task) => task switch
    {
        { LogDriver: { } log } when !s_logDrivers.Contains(log.Name) => $"the log driver {log.Name}",
        { LogDriver: { } log } when log.Options.Keys.Except(s_logOptions).FirstOrDefault() is { } option => $"the log option {option}",
        { Container.OomScoreAdj: < 0 } => "a negative OOM score",
        { ResourceReferences.Count: > 0 } => "references to resources",
        _ => s_nodeLabels.FirstOrDefault(task.Container.Labels.ContainsKey) is { } label ? $"the label {label}" : null,
    };

    private static string? OfNetwork(Network network) =>
        NetworkRules.IsNodeLocal(network) || NetworkRules.IsIngress(network) || network.Spec.Network.Length > 0 ? "anything but a plain overlay network takes an admin"
        : network.Spec.DriverConfig?.Options.Keys.FirstOrDefault(key => key is not ("encrypted" or "com.docker.network.driver.mtu")) is { } option ? $"the option {option} takes an admin"
        : null;

    /// <summary>The services whose tasks this grant must have no hand in.</summary>
    private IEnumerable<Service> Others(StoreView view) => view.Services.All.Where(service => !IsOwn(service) || HostPowers.Of(view, service.Spec) is not null);

    private bool IsOwn(IMessage? value) => grant.Stacks.Contains(StackOf(value));

    // A rollback needs the secret's earlier version.
    private bool IsGranted(IMessage value) => value is Secret && StoredFile.Of(value) is { } file
        && grant.Secrets.Contains(file.IsSuperseded ? file.Lineage.FormerName : file.Annotations.Name);

    // shop_eu_data is not of the stack shop where there is a stack shop_eu.
    private static bool IsNameOf(StoreView view, string stack, string name) => name.StartsWith(stack + "_", StringComparison.Ordinal)
        && !view.Services.All.Select(StackOf).Any(other => other.Length > stack.Length && name.StartsWith(other + "_", StringComparison.Ordinal));

    private static string StackOf(IMessage? value) =>
        ((value as Service)?.Spec.Annotations ?? (value as Network)?.Spec.Annotations ?? StoredFile.Of(value)?.Annotations)?.Labels.GetValueOrDefault(StackLabel) ?? "";

    private static string KindOf(IMessage value) => value switch
    {
        Service => "service",
        Network => "network",
        _ => StoredFile.Of(value)?.Kind ?? "object",
    };

    private static IEnumerable<uint> PortsOf(ServiceSpec? spec) => (spec?.Endpoint?.Ports ?? []).Select(port => port.PublishedPort).Where(port => port > 0);

    private static IEnumerable<string> VolumesOf(Service? service) =>
        (service?.Spec.Task.Container?.Mounts ?? []).Where(mount => mount is { Type: Mount.Types.MountType.Volume, Source.Length: > 0 }).Select(mount => mount.Source);

    // Any other template could spell any name.
    [GeneratedRegex(@"\A[a-zA-Z0-9_.-]+(\{\{ *\.Task\.Slot *\}\})?\z")]
    private static partial Regex VolumeName();
}
