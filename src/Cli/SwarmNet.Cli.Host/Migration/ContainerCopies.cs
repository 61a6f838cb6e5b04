using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Migration;

/// <summary>Creates, starts and stops the copies of Docker's standalone containers. Each method can be killed and called again.</summary>
internal sealed class ContainerCopies(MigratingHost host, MigrationJournal journal)
{
    // A program that rejects its surroundings usually exits at once.
    private static readonly TimeSpan s_settled = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(1);

    private List<CarriedContainer> Carried => journal.Containers ?? [];

    /// <summary>Creates the local networks before the first task starts, so that the default bridge does not take their subnets.</summary>
    public void ReserveSubnets()
    {
        DockerBridges.Remove(Carried.SelectMany(container => container.Bridges));
        foreach (var container in Carried)
        {
            try
            {
                CreateNetworks(container);
            }
            catch (EngineException)
            {
                // The tasks must not wait for this. Starting the container tries again, and reports the error.
            }
        }
    }

    /// <summary>Returns a line for each copy that does not run.</summary>
    public List<string> Start() => AwaitRunning(host.Own, Create);

    /// <summary>Docker starts most of them by itself, but not an "on-failure" container that stopped cleanly.</summary>
    public List<string> StartOriginals() =>
        AwaitRunning(host.Docker, container => MigratingHost.FindContainer(host.Docker, container.DockerId));

    /// <summary>Also stops what a tool has created in the place of a copy, since that holds the same ports and volumes.</summary>
    public void Stop()
    {
        var copies = from own in MigratingHost.Containers(host.Own)
                     let place = Carried.FindIndex(one =>
                         one.DockerId == CarriedContainer.OriginOf(own) || one.Name == ContainerCheck.NameOf(own))
                     where place >= 0 && ContainerCheck.TaskOf(own).Length == 0
                     orderby place descending
                     select own;
        foreach (var copy in copies)
        {
            var (path, name) = ($"/containers/{copy.Id}", ContainerCheck.NameOf(copy));
            host.Say($"Stopping the container {name}, and removing its restart policy.");
            if (ContainerSurvey.Written(host.Own, copy) is { Count: > 0 } written)
            {
                host.Say($"  Its changes outside volumes are not returned: {WrittenFiles.Describe(written)}.");
            }

            // The policy "always" would start it beside its original at the next boot.
            host.Own.Post($"{path}/update", new JsonObject().With("RestartPolicy", new JsonObject().With("Name", "no")));
            host.Own.Post($"{path}/stop");
        }

        // Docker needs their subnets for its own bridges again.
        var bridges = Carried.SelectMany(container => container.Networks).Where(network => (string?)network["Driver"] == "bridge")
            .Select(network => (string)network["Name"]!);
        foreach (var network in host.Own.GetAll<EngineNetwork>("/networks").IntersectBy(bridges, network => network.Name))
        {
            host.Own.Delete($"/networks/{network.ID}");
        }
    }

    private static bool HasFinished(ContainerDetails container) => container.HostConfig.RestartPolicy.Name == "on-failure"
        && container.State is { Status: "exited", ExitCode: 0 };

    private static string? ProblemOf(ContainerDetails container) => container.State is var state && state.Status == "running"
        ? TimeProvider.System.GetUtcNow() - PrettyTime.Parse(state.StartedAt) >= s_settled ? null : "it keeps restarting"
        : HasFinished(container) ? null
        : state.Error is { Length: > 0 } error ? error
        : $"it is {state.Status}, and its last exit code is {state.ExitCode}";

    /// <summary>Tries again after an error, because a node reaches its managers, and gets an address back, only after a while.</summary>
    private List<string> AwaitRunning(EngineClient engine, Func<CarriedContainer, ContainerDetails?> find)
    {
        HashSet<string> started = [];
        var problems = Carried.ConvertAll(container => $"{container.Name}: the daemon does not answer");
        MigratingHost.TryUntil(
            () =>
            {
                problems = [.. from container in Carried
                               let problem = Advance(container)
                               where problem is not null
                               select $"{container.Name}: {problem}"];
                Thread.Sleep(problems.Count > 0 ? s_retry : TimeSpan.Zero);
                return problems.Count == 0;
            },
            out _);
        return problems;

        string? Advance(CarriedContainer container)
        {
            try
            {
                if (find(container) is not { } found)
                {
                    return null;
                }

                if (!started.Contains(container.Name) || !(found.State.Running || HasFinished(found)))
                {
                    _ = found.State.Running ? null : engine.Post($"/containers/{found.Id}/start");
                    started.Add(container.Name);
                    found = find(container) ?? Json.Absent.Read<ContainerDetails>();
                }

                return container.MustRun ? ProblemOf(found) : null;
            }
            catch (EngineException e)
            {
                return e.Message;
            }
        }
    }

    private void CreateNetworks(CarriedContainer container)
    {
        var present = host.Own.GetAll<EngineNetwork>("/networks").Select(network => network.Name).ToHashSet();
        foreach (var network in container.Networks.Where(network => !present.Contains((string)network["Name"]!)))
        {
            host.Own.Post("/networks/create", network);
        }
    }

    private ContainerDetails? Create(CarriedContainer container)
    {
        var present = MigratingHost.FindContainer(host.Own, container.Name);
        if (present is not null && present.Id == container.Replaces)
        {
            host.Own.Delete($"/containers/{container.Replaces}");
        }
        else if (CarriedContainer.OriginOf(present) == container.DockerId)
        {
            return present;
        }

        CreateNetworks(container);
        var request = container.Request.DeepClone().AsObject();
        if (container.UsesImageById())
        {
            request["Image"] = journal.Images.GetValueOrDefault(container.DockerImage, container.DockerImage);
        }

        foreach (var warning in host.Own.Post<CreateContainerResponse>($"/containers/create?name={container.Name}", request).Warnings ?? [])
        {
            host.Say($"  {container.Name}: {warning}");
        }

        return host.Own.Get<ContainerDetails>($"/containers/{container.Name}/json");
    }
}
