using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>One mount of the simulated project. Its source, its target and its service can be renamed, and its role stays.</summary>
internal sealed class SimMount(string role, string service, bool isWritable)
{
    public string Role { get; } = role;

    /// <summary>The service's first name, which is also its image.</summary>
    public string Service => service;

    public bool IsWritable => isWritable;

    public bool IsFile => Role == "ini";

    public bool IsNamedVolume { get; set; } = role == "rows";

    public string Source { get; set; } = role;

    public string Target { get; set; } = "/" + role;

    public override string ToString() => $"'{(IsNamedVolume ? "" : "./")}{Source}:{Target}{(isWritable ? "" : ":ro")}'";
}

/// <summary>A planned <c>swarm up</c>.</summary>
internal sealed record SimUp(ProjectPlan Plan, ProjectRecord Record, List<ServiceSpec> Specs, List<Place> Asked)
{
    public static ComposeProject Read(SimSwarm swarm, string yaml, string folder, string[] services) =>
        ComposeProject.Parse(yaml, new() { Name = swarm.Stack, WorkingDirectory = folder, HasComposeMeaning = true, Services = services });

    public static SimUp Of(SimSwarm swarm, string yaml, string folder, ICheckout checkout, ProjectChoices choices, params string[] services)
    {
        var files = Read(swarm, yaml, folder, services);
        var (stack, declared) = (files.ToStack(), files.DeclaredServices.Select(key => $"{swarm.Stack}_{key}").ToHashSet());
        var plan = swarm.NewPlan(choices with { Declared = declared, IsPartial = services.Length > 0 });
        var planner = new UpPlanner(plan, stack, new(checkout, new(), declared));
        var record = planner.Run(() => MountImageVolume(stack));
        var specs = stack.Services.Select(StoredSpecs.Of).ToList();
        foreach (var spec in specs)
        {
            spec.Annotations.Labels[KnownLabels.ProjectGroup.Name] = "group";
            spec.Replicated = new() { Replicas = 1 };
            if (spec.Task.Container.Image == "migrate")
            {
                spec.ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 };
            }
        }

        return new(plan, record, specs, planner.Places.FindAll(place => ExistingData.IsOpen(plan, place.Volume) && place.Content!.Data.Count > 0));
    }

    /// <summary>The database's image has a <c>VOLUME</c>.</summary>
    private static void MountImageVolume(StackSpec stack)
    {
        foreach (var service in stack.Services.Where(service => SpecParts.ContainerOf(service).Image == "db"))
        {
            var volume = ProjectVolumeNames.OfTarget(stack.Name, service.Name![(stack.Name.Length + 1)..], "/scratch") + ".1";
            SpecParts.MountsOf(service).Add(ProjectDraft.VolumeMount(stack, volume, "/scratch", isReadOnly: null, options: null));
        }
    }
}

/// <summary>The Compose file of a web service, a migration that shares its code, and a database.</summary>
internal sealed class SimProject
{
    public List<SimMount> Mounts { get; } =
    [
        new("app", "web", isWritable: true), new("uploads", "web", isWritable: true), new("ini", "web", isWritable: true),
        new("conf", "web", isWritable: false), new("certs", "web", isWritable: false), new("rows", "db", isWritable: true),
    ];

    /// <summary>The present name of each service, by its first one.</summary>
    public Dictionary<string, string> Names { get; } = new() { ["web"] = "web", ["migrate"] = "migrate", ["db"] = "db" };

    public string Yaml => "services:\n" + string.Concat(Names.Select(name =>
        $"  {name.Value}: {{image: {name.Key}, volumes: [{string.Join(", ", MountsOf(name.Key))}]}}\n"))
        + $"volumes: {{{Mounts[^1].Source}: {{}}}}";

    private IEnumerable<SimMount> MountsOf(string service) => service == "migrate" ? Mounts[..1] : Mounts.Where(mount => mount.Service == service);
}
