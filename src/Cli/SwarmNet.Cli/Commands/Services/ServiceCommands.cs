using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Commands.Reach;
using SwarmNet.Cli.Commands.Why;
using SwarmNet.Cli.Features;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary><c>swarm service ...</c>.</summary>
internal static class ServiceCommands
{
    private static readonly GoType s_type = new(
        "swarm.Service", "ID", "Meta", "Version", "CreatedAt", "UpdatedAt", "Spec", "PreviousSpec", "Endpoint", "UpdateStatus", "ServiceStatus", "JobStatus");

    public static Command Group => new()
    {
        Use = "service",
        Short = "Manage Swarm services",
        Commands =
        [
            ServiceReach.Exec,
            ServiceReach.Stats,
            new Command
            {
                Use = "create [OPTIONS] IMAGE [COMMAND] [ARG...]", Short = "Create a new service", Interspersed = false,
                Flags = ServiceFlags.Create, Run = Create,
                Example = "{0} service create --name web --replicas 3 --publish 8080:80 busybox httpd -f -p 80\n"
                    + "{0} service create --name agent --mode global --network back busybox sleep 1000",
            },
            HistoryCommand.Command,
            new Command
            {
                Use = "inspect [OPTIONS] SERVICE [SERVICE...]", Short = "Display detailed information on one or more services",
                Flags = ServiceFlags.Inspect, Run = Inspect, Complete = ServiceNames,
            },
            new Command
            {
                Use = "logs [OPTIONS] SERVICE|TASK", Short = "Fetch the logs of a service or task",
                Flags = ServiceFlags.Logs, Run = ServiceLogs.Run, Complete = ServiceNames, Example = "{0} service logs --follow --tail 10 web",
            },
            new Command
            {
                Use = "ls [OPTIONS]", Aliases = ["list"], Short = "List services", Flags = ServiceFlags.Ls,
                Run = ServiceList.Run, Example = "{0} service ls --filter mode=global --format '{{.Name}} {{.Replicas}}'",
            },
            new Command
            {
                Use = "ps [OPTIONS] SERVICE [SERVICE...]", Short = "List the tasks of one or more services",
                Flags = ServiceFlags.Ps, Run = Ps, Complete = ServiceNames, Example = "{0} service ps --no-trunc --filter desired-state=running web",
            },
            new Command
            {
                Use = "rm SERVICE [SERVICE...]", Aliases = ["remove"], Short = "Remove one or more services",
                Complete = ServiceNames,
                Run = invocation => Each.Run(invocation, name =>
                {
                    PrintWarnings(invocation, invocation.Context.Client.Delete($"/services/{Query.Escape(name)}"));
                    return name;
                }),
            },
            new Command
            {
                Use = "rollback [OPTIONS] SERVICE", Short = "Revert changes to a service's configuration",
                Flags = ServiceFlags.Rollback, Run = Rollback, Complete = ServiceNames,
            },
            new Command
            {
                Use = "scale SERVICE=REPLICAS [SERVICE=REPLICAS...]", Short = "Scale one or multiple replicated services",
                Flags = ServiceFlags.Scale, Run = Scale, Example = "{0} service scale web=5 api=2",
                Complete = context => ServiceNames(context).Select(name => name + "="),
            },
            new Command
            {
                Use = "update [OPTIONS] SERVICE", Short = "Update a service", Flags = ServiceFlags.Update, Run = Update,
                Complete = ServiceNames, Example = "{0} service update --image busybox:1.36 --update-parallelism 2 web\n{0} service update --rollback web\n"
                    + "{0} service update --dry-run --replicas 10 web\n{0} service update --secret-add source=cert,file=cert.pem web",
            },
        ],
    };

    internal static IEnumerable<string> ServiceNames(CliContext context) =>
        context.Client.GetAll<EngineService>("/services").Select(service => service.Name);

    /// <summary>The service by name or ID. Docker's CLI asks without defaults filled in.</summary>
    internal static Json Get(EngineClient client, string name, bool insertDefaults = false) =>
        client.Get($"/services/{Query.Escape(name)}?insertDefaults={(insertDefaults ? "true" : "false")}");

    /// <inheritdoc cref="Get"/>
    internal static EngineService Read(EngineClient client, string name) => Get(client, name).Read<EngineService>();

    private static int Create(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var spec = ServiceSpecUpdater.Create(invocation);
        if (!invocation.Flags.IsSet("no-resolve-image"))
        {
            ImagePin.PinOrRefuse(invocation, spec, running: null);
        }

        var created = client.Post("/services/create", spec, EngineJson.Default.ServiceSpec, Credentials(invocation, spec));
        PrintWarnings(invocation, created);

        var id = created.Read<ServiceCreateResponse>().ID ?? "";
        invocation.Out.WriteLine(id);
        return invocation.Flags.IsSet("detach") ? 0
            : ServiceProgress.WaitForChange(invocation.Context, id, invocation.Flags.IsSet("quiet"));
    }

    private static int Inspect(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var pretty = InspectFormat.IsPretty(invocation);
        byte[] Fetch(string name)
        {
            try
            {
                return client.GetBytes($"/services/{Query.Escape(name)}?insertDefaults=true");
            }
            catch (EngineException error) when (error.Status == 404)
            {
                throw new CliException($"Error: no such service: {name}");
            }
        }

        if (!pretty)
        {
            return InspectFormat.Write(invocation, invocation.Args, s_type, Fetch);
        }

        var names = new Names(client, resolve: true);
        return Each.Run(invocation, name =>
        {
            new ServicePretty(invocation.Out, Json.Parse(Fetch(name)), names, invocation.Context.Time.GetUtcNow()).Write();
            return "";
        });
    }

    private static int Ps(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var byId = new Filters();
        var byName = new Filters();
        foreach (var name in invocation.Args)
        {
            byId.Add("id", name);
            byName.Add("name", name);
        }

        var services = client.GetAll<EngineService>(byId.AppendTo("/services"))
            .Concat(client.GetAll<EngineService>(byName.AppendTo("/services"))).DistinctBy(service => service.ID).ToList();
        var filters = Filters.FromFlag(invocation.Flags);
        var missing = new List<string>();
        var found = 0;
        foreach (var name in invocation.Args)
        {
            if (Find(services, name) is { } id)
            {
                filters.Add("service", id);
                found++;
            }
            else
            {
                missing.Add($"no such service: {name}");
            }
        }

        if (found > 0)
        {
            if (filters.Get("node").Count > 0)
            {
                var nodes = filters.Get("node").ToList();
                filters.Remove("node");
                nodes.ForEach(node => filters.Add("node", NodeCommands.Reference(client, node)));
            }

            TaskList.Write(invocation, client.GetAll<TaskResponse>(filters.AppendTo("/tasks")));
        }

        return missing.Count == 0 ? 0 : throw new CliException(string.Join('\n', missing));
    }

    private static string? Find(List<EngineService> services, string name)
    {
        if ((services.Find(service => service.ID == name)
            ?? services.Find(service => service.Name == name)) is { } exact)
        {
            return exact.ID;
        }

        var byPrefix = services.Where(service => service.ID.StartsWith(name, StringComparison.Ordinal)).ToList();
        return byPrefix.Count switch
        {
            0 => null,
            1 => byPrefix[0].ID,
            _ => throw new CliException($"multiple services found with provided prefix: {name}"),
        };
    }

    private static int Rollback(Invocation invocation)
    {
        var (client, name) = (invocation.Context.Client, invocation.Args[0]);
        var service = Get(client, name);
        PrintWarnings(invocation, client.Post(UpdatePath(service, "rollback=previous&"), service.RawSpec()));
        invocation.Out.WriteLine(name);
        return invocation.Flags.IsSet("detach") ? 0 : ServiceProgress.Wait(invocation.Context, name, invocation.Flags.IsSet("quiet"));
    }

    private static int Update(Invocation invocation)
    {
        var flags = invocation.Flags;
        var name = invocation.Args[0];
        if (flags.Changed("format") && !flags.IsSet("dry-run"))
        {
            throw new CliException("--format is for --dry-run: give both, or neither");
        }

        if (flags.IsSet("rollback"))
        {
            if (flags.All.Any(flag => flag.Name is not ("rollback" or "detach" or "quiet") && flags.Changed(flag.Name)))
            {
                throw new CliException("other flags may not be combined with --rollback");
            }

            return Rollback(invocation);
        }

        var client = invocation.Context.Client;
        var service = Get(client, name);
        var stored = service.Read<EngineService>();
        KeyValuePair<string, string>[] credentials = [];
        var changed = SpecEdit.Change(WithNetworksOnTheTask(service.RawSpec()), EngineJson.Default.ServiceSpec, spec =>
        {
            new ServiceSpecUpdater(flags, client, spec).Apply();
            if (!flags.IsSet("no-resolve-image"))
            {
                ImagePin.PinUpdate(invocation, spec, stored.Spec!);
            }

            credentials = Credentials(invocation, spec);
        });
        var files = new ServiceFiles(invocation, changed);
        if (flags.IsSet("dry-run"))
        {
            return PlanText.Report(invocation.Context, files.Plan(), flags.Text("format"), flags.IsSet(PlanValues.Flag));
        }

        if (flags.IsSet("with-registry-auth") && credentials.Length == 0)
        {
            invocation.Error.WriteLine("You are not logged in to the image's registry, so no login is sent. To send one, run swarm login.");
        }

        files.Store(stored.ID);
        var auth = flags.IsSet("with-registry-auth") ? "" : "registryAuthFrom=spec&";
        var path = UpdatePath(service, auth + LabelFlag.Intended(LabelFlag.OfService, flags));
        PrintWarnings(invocation, client.Post(path, changed, credentials));
        invocation.Out.WriteLine(name);
        return flags.IsSet("detach") ? 0 : ServiceProgress.WaitForChange(invocation.Context, name, flags.IsSet("quiet"));
    }

    private static int Scale(Invocation invocation)
    {
        var wanted = new List<(string Name, string Count)>();
        foreach (var argument in invocation.Args)
        {
            var name = KeyValue.Cut(argument, out var count);
            if (name.Length == 0 || string.IsNullOrEmpty(count))
            {
                throw new CliException(
                    $"invalid scale specifier '{argument}'.\nSee '{invocation.Path} --help'.\n\nUsage:  {invocation.UseLine}\n\n{invocation.Command.Short}");
            }

            wanted.Add((name, count));
        }

        var errors = new List<string>();
        var scaled = new List<string>();
        foreach (var (name, count) in wanted)
        {
            try
            {
                ScaleOne(invocation, name, GoNumber.ParseUInt(count));
                scaled.Add(name);
                invocation.Out.WriteLine($"{name} scaled to {count}");
            }
            catch (FormatException error)
            {
                errors.Add($"{name}: invalid replicas value {count}: {error.Message}");
            }
            catch (EngineException error)
            {
                errors.Add($"{name}: {CommandRunner.Describe(error)}");
            }
            catch (CliException error)
            {
                errors.Add($"{name}: {error.Message}");
            }
        }

        if (!invocation.Flags.IsSet("detach"))
        {
            foreach (var name in scaled)
            {
                try
                {
                    ServiceProgress.WaitForChange(invocation.Context, name, quiet: false);
                }
                catch (CliException error)
                {
                    errors.Add($"{name}: {error.Message}");
                }
            }
        }

        return errors.Count == 0 ? 0 : throw new CliException(string.Join('\n', errors));
    }

    public static void ScaleOne(Invocation invocation, string name, ulong count) => Change(invocation, Get(invocation.Context.Client, name), spec =>
    {
        switch (spec.Mode)
        {
            case { Replicated: { } replicated }:
                replicated.Replicas = count;
                break;
            case { ReplicatedJob: { } job }:
                job.TotalCompletions = count;
                break;
            default:
                throw new CliException("scale can only be used with replicated or replicated-job mode");
        }
    });

    /// <summary>Updates a service that was just read, and does not wait.</summary>
    public static void Change(Invocation invocation, Json service, Action<ServiceSpec> change) =>
        PrintWarnings(invocation, Send(invocation.Context.Client, service, change));

    /// <summary>The same, but returns the answer instead of printing its warnings.</summary>
    public static Json Send(EngineClient client, Json service, Action<ServiceSpec> change) =>
        client.Post(UpdatePath(service), SpecEdit.Change(service.RawSpec(), EngineJson.Default.ServiceSpec, change));

    private static string UpdatePath(Json service, string query = "")
    {
        var stored = service.Read<EngineService>();
        return $"/services/{stored.ID}/update?{query}version={stored.VersionIndex}";
    }

    /// <summary>Old specs have their networks on the service, where the type has none any more.</summary>
    private static JsonObject WithNetworksOnTheTask(JsonObject spec)
    {
        if (spec["Networks"] is JsonArray networks && spec["TaskTemplate"] is JsonObject task && task["Networks"] is null)
        {
            spec.Remove("Networks");
            task["Networks"] = networks;
        }

        return spec;
    }

    /// <summary>With <c>--with-registry-auth</c>, the credentials that the nodes shall pull the image with.</summary>
    private static KeyValuePair<string, string>[] Credentials(Invocation invocation, ServiceSpec spec) =>
        invocation.Flags.IsSet("with-registry-auth") ? RegistryAuth.Headers(invocation.Context.EngineChoice.Config, spec.TaskTemplate?.ContainerSpec?.Image ?? "") : [];

    private static void PrintWarnings(Invocation invocation, Json answer)
    {
        foreach (var warning in answer.Read<ServiceCreateResponse>().Warnings ?? [])
        {
            invocation.Error.WriteLine(warning);
        }
    }
}
