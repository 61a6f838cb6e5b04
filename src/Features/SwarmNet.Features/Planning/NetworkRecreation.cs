namespace SwarmNet.Features.Planning;

/// <summary>When a stack's network may be removed and created again with other options. Pure.</summary>
internal static class NetworkRecreation
{
    public static string? StackOf(NetworkSpec spec) => spec.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel);

    public static List<Service> Users(StoreView view, Network network) =>
        [.. view.Services.All.Where(service => NetworkRules.Attachments(service.Spec).Any(end => end.Target == network.Id))];

    /// <summary>The tasks that have an address on the network and may still run, among them those of standalone containers.</summary>
    public static IEnumerable<SwarmTask> LiveTasks(StoreView view, Network network) => view.Tasks.All.Where(task =>
        task.DesiredState <= TaskState.Running && !task.IsFinished() && task.Networks.Any(end => end.Network.Id == network.Id));

    /// <summary>Throws unless the deployment replaces or removes all that uses the network.</summary>
    /// <param name="view">The store before the deployment.</param>
    /// <param name="network">The network as it is.</param>
    /// <param name="isReplaced">Whether the deployment creates a service again, or removes it, by its name.</param>
    public static void CheckUsers(StoreView view, Network network, Func<string, bool> isReplaced)
    {
        var users = Users(view, network)
            .ToLookup(user => user.Spec.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel) == StackOf(network.Spec), NameOf);
        var containers = LiveTasks(view, network).Select(task => task.Spec.Attachment?.ContainerId).OfType<string>()
            .Select(id => $"container {id[..Math.Min(id.Length, 12)]}");
        List<string> others = [.. users[false].Select(name => $"service {name}").Concat(containers).Order(StringComparer.Ordinal)];
        if (others.Count > 0)
        {
            throw Refusal(network, others, "take those off the network first, or leave its options as they were");
        }

        List<string> leftOut = [.. users[true].Where(name => !isReplaced(name)).Order(StringComparer.Ordinal)];
        if (leftOut.Count > 0)
        {
            throw Refusal(network, leftOut, "deploy the whole project with all its profiles, and pass --remove-orphans");
        }

        static string NameOf(Service service) => service.Spec.Annotations.Name;
    }

    /// <summary>An update removes a label of the policy by an empty value, and a new network simply lacks it.</summary>
    public static NetworkSpec WithoutRemovedLabels(NetworkSpec wanted)
    {
        var spec = wanted.Clone();
        foreach (var label in Policy.NetworkLabels.Changeable.Where(label => label.TextIn(spec.Annotations.Labels) == ""))
        {
            spec.Annotations.Labels.Remove(label.Name);
        }

        return spec;
    }

    /// <summary>A copy that names one of its networks otherwise.</summary>
    public static ServiceSpec Retargeted(ServiceSpec given, string from, string to)
    {
        var spec = given.Clone();
        foreach (var end in spec.Task.Networks.Concat(spec.Networks).Where(end => end.Target == from))
        {
            end.Target = to;
        }

        return spec;
    }

    private static ApiException Refusal(Network network, List<string> users, string remedy) => new(
        400, $"network {network.Spec.Annotations.Name} must be created again for its new options, and is in use by "
            + $"{Wording.List(users)}: {remedy}");
}
