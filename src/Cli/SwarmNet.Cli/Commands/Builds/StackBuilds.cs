using System.Text;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;
using SwarmNet.Features.Builds;
using SwarmNet.Features.ImageRelay;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands;

/// <summary>
/// The builds of one deployment. Two builds of the same source seldom give the same image, so each service records what its image was
/// built from, and keeps that image while the source is unchanged.
/// </summary>
internal sealed class StackBuilds(Invocation invocation, StackSpec stack, bool ignoresUmask, TextWriter output)
{
    private readonly Builders _builders = new(invocation, output);
    private readonly Dictionary<string, BuildOrder> _orders = [];
    private readonly Dictionary<string, string> _deployed = [];
    private readonly Dictionary<(string Image, IBuilder Builder), string> _built = [];
    private readonly HashSet<string> _started = [];

    // For each image, the stack's other images that it is built on. They were decided before it, so there is no cycle.
    private readonly Dictionary<string, List<string>> _needs = [];

    private ManagerBuilder Manager => _builders.Manager;

    private List<EngineService> Running => field ??= invocation.Context.Client.GetAll<EngineService>("/services");

    public static void AddFlags(FlagSet flags)
    {
        flags.Bool("build", "", "Build the images of services that have \"build\" first");
        Builders.AddFlag(flags);
        flags.Bool("pull", "", "With --build, pull newer versions of the base images");
    }

    /// <summary>Returns the IDs of the stack's built images by their familiar names, and records their sources in its services.</summary>
    public static Dictionary<string, string> Run(
        Invocation invocation, StackSpec stack, bool ignoresUmask = false, TextWriter? output = null)
    {
        var flags = invocation.Flags;
        if (Array.Find(["builder", "pull"], flags.Changed) is { } flag && !flags.IsSet("build"))
        {
            throw new CliException($"--{flag} applies only to builds: add --build");
        }

        var builds = new StackBuilds(invocation, stack, ignoresUmask, output ?? invocation.Error);
        foreach (var build in stack.Builds)
        {
            Guard(build.Image, () => builds.Add(build));
        }

        builds._orders.Keys.ToList().ForEach(builds.Provide);
        output?.Flush();
        return builds._deployed;
    }

    /// <summary>A deployment that leaves a service's image as it is also leaves the record of that image's source.</summary>
    public static void KeepSource(ServiceSpec service, ServiceSpec? running)
    {
        if (KnownLabels.StackSource.TextIn(running?.Labels) is { } record
            && service.TaskTemplate?.ContainerSpec?.Image == running?.TaskTemplate?.ContainerSpec?.Image)
        {
            service.Labels!.TryAdd(KnownLabels.StackSource.Name, record);
        }
    }

    private static string NameOf(string image) =>
        ImageParts.TryParse(image, out _, out _) ? ImageName.Familiar(ImageName.WithTag(image)) : image;

    private static void Guard(string image, Action work)
    {
        try
        {
            work();
        }
        catch (Exception error) when (error is CliException or EngineException)
        {
            throw new CliException($"failed to build {image}: {error.Message}\nNothing was deployed.");
        }
    }

    /// <summary>Null unless the service runs the recorded image under this name.</summary>
    private static SourceRecord? RecordOf(EngineService? service, string image) =>
        SourceRecord.Parse(service.Labels.ValueOf(KnownLabels.StackSource.Name)) is { } record
        && NameOf(service.Image) == $"{image}@{record.ImageId}" ? record : null;

    private bool IsOwn(string image) => stack.Builds.Any(build => NameOf(build.Image) == NameOf(image));

    private IEnumerable<ServiceSpec> UsersOf(string image) =>
        stack.Services.Where(service => NameOf(service.TaskTemplate!.ContainerSpec!.Image!) == image);

    private void Add(StackBuild build)
    {
        var folder = new BuildFolder(
            build.Context, build.InlineDockerfile is null ? build.Dockerfile ?? "" : "-",
            () => new MemoryStream(Encoding.UTF8.GetBytes(build.InlineDockerfile!)));
        var order = new BuildOrder(build, folder);
        if (invocation.Flags.Changed("pull") && invocation.Flags.IsSet("pull") && !order.IsSet("pull"))
        {
            // A builder pulls all base images or none, and no registry has those of this stack.
            if (!order.BaseImages.Any(IsOwn))
            {
                order = new(build with { Parameters = [.. build.Parameters, new("pull", "1")] }, folder);
            }
            else if (order.BaseImages.FirstOrDefault(image => !IsOwn(image)) is { } other)
            {
                invocation.Error.WriteLine($"warning: {other} is not pulled for {build.Image}, which also uses an image of this stack");
            }
        }

        order.NeedsLocalImages = order.BaseImages.Any(IsOwn);
        _orders[NameOf(build.Image)] = order;
    }

    private void Provide(string image)
    {
        if (_started.Add(image))
        {
            var own = _orders[image].BaseImages.Select(NameOf).Where(_orders.ContainsKey).ToList();
            own.ForEach(Provide);
            _needs[image] = own.FindAll(_deployed.ContainsKey);
            Guard(_orders[image].Build.Image, () => _deployed[image] = KeepOrBuild(image, _orders[image]));
        }
    }

    private string KeepOrBuild(string image, BuildOrder order)
    {
        var builder = _builders.Choose(order, IsOwn);
        if (!Manager.IsSwarmNet || order.IsSet("nocache"))
        {
            return Build(image, builder);
        }

        var key = SourceKey.Of(order, ofAllFiles: false);
        var wideKey = SourceKey.Of(order, ofAllFiles: true);
        var bases = BasesOf(order, builder);
        var running = AvailableRecord(image);
        var isSameSource = running is not null && running.Bases.Count == bases.Count
            && (running.Key == key || running.Key == wideKey || (ignoresUmask && SourceKey.OfOtherClones(order).Contains(running.Key)));
        if (isSameSource && !order.IsSet("pull") && !bases.Zip(running!.Bases).Any(pair => pair.First.Replaces(pair.Second)))
        {
            return Keep(image, running);
        }

        var id = Build(image, builder);
        bases = BasesOf(order, builder);
        if (isSameSource && bases.Zip(running!.Bases).All(pair => pair.First.IsKnown && pair.First.Digest == pair.Second.Digest))
        {
            return Keep(image, running);
        }

        // A file that was edited during the build may or may not be in the image.
        var isWide = bases.Exists(one => one.MayHaveTriggers);
        if ((isWide ? wideKey : key) is { } before && before == SourceKey.Of(order, isWide))
        {
            Record(image, new(id, before, bases));
        }

        return id;
    }

    private List<BaseVersion> BasesOf(BuildOrder order, IBuilder builder) =>
        [.. order.BaseImages.Select(
            name => _deployed.TryGetValue(NameOf(name), out var id) ? new(id) : BaseVersion.Of(builder.Inspect(name)))];

    /// <summary>The record of the image that runs under this name, if the deployment can go on using that image.</summary>
    private SourceRecord? AvailableRecord(string image)
    {
        var records = UsersOf(image).Select(user => RecordOf(Running.Find(service => service.Name == user.Name), image)).ToList();
        var record = records.Find(one => one is not null);
        if (record is null || Manager.Inspect(record.ImageId) is not null)
        {
            return record;
        }

        // Without the image on this manager, services can keep their pins, but none can get a new one.
        var isPinned = records.TrueForAll(one => one?.ImageId == record.ImageId);
        return isPinned && Manager.Ask(client => client.Call(ImageRelayCalls.Copies, record.ImageId)) is { NodeIDs.Count: > 0 }
            ? record
            : null;
    }

    private string Keep(string image, SourceRecord record)
    {
        invocation.Error.WriteLine($"Keeping the image {_orders[image].Build.Image}, whose source is unchanged");
        if (Manager.Inspect(record.ImageId) is { } here)
        {
            var missing = _orders[image].All("t").Select(NameOf).Except(here.RepoTags);
            foreach (var tag in missing.Select(ImageParts.Split))
            {
                invocation.Context.Client.Post($"/images/{record.ImageId}/tag?repo={Query.Escape(tag.Name)}&tag={tag.Tag}");
                MarkDeployed(image, record.ImageId);
            }
        }

        Record(image, record);
        return record.ImageId;
    }

    private void Record(string image, SourceRecord record)
    {
        foreach (var service in UsersOf(image))
        {
            service.Labels![KnownLabels.StackSource.Name] = record.ToString();
        }
    }

    private string Build(string image, IBuilder builder)
    {
        if (_built.TryGetValue((image, builder), out var id))
        {
            return id;
        }

        // This builder may lack a base image that was kept, or that the other one built.
        _needs[image].ForEach(needed => Build(needed, builder));
        invocation.Error.WriteLine($"Building {_orders[image].Build.Image}");
        id = builder.Build(_orders[image]);
        MarkDeployed(image, id);
        _built[(image, builder)] = id;
        return id;
    }

    private void MarkDeployed(string image, string id)
    {
        // A Dockerfile without steps gives its base image, which may have no source.
        if (Manager.IsSwarmNet && _orders[image].Outline?.Steps.Any() != false)
        {
            invocation.Context.Client.Call(BuilderCalls.MarkDeployed, new(id));
        }
    }
}
