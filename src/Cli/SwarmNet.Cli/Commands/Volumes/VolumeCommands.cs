using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Features.Volumes;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Cli.Commands;

/// <summary>Volumes of the node that is asked: <c>volume ...</c>.</summary>
internal static class VolumeCommands
{
    public static Command Group => new()
    {
        Use = "volume",
        Short = "Manage volumes",
        Commands =
        [
            new Command
            {
                Use = "create [OPTIONS] [VOLUME]", Short = "Create a volume", Flags = CreateFlags, Run = Create,
            },
            new Command
            {
                Use = "inspect [OPTIONS] VOLUME [VOLUME...]", Short = "Display detailed information on one or more volumes",
                Flags = VolumeFlags.Inspect, Complete = VolumeNames,
                Run = invocation => InspectFormat.Write(
                    invocation, invocation.Args, null, name => invocation.Context.Client.GetBytes($"/volumes/{Query.Escape(name)}")),
            },
            new Command
            {
                Use = "ls [OPTIONS]", Aliases = ["list"], Short = "List volumes", Flags = ListFlags, Run = List,
            },
            new Command
            {
                Use = "prune [OPTIONS]", Short = "Remove unused local volumes", Flags = VolumeFlags.Prune, Run = Prune,
            },
            new Command
            {
                Use = "rm [OPTIONS] VOLUME [VOLUME...]", Aliases = ["remove"], Short = "Remove one or more volumes",
                Flags = VolumeFlags.Rm, Complete = VolumeNames,
                Run = invocation => Each.Run(invocation, name =>
                {
                    var (node, force) = (invocation.Flags.Text("node"), invocation.Flags.IsSet("force"));
                    invocation.Context.Client.Delete(node.Length > 0
                        ? VolumeCalls.Remove.PathOf(new(node, name, force))
                        : $"/volumes/{Query.Escape(name)}{(force ? "?force=1" : "")}");
                    return name;
                }),
            },
        ],
    };

    private static IEnumerable<string> VolumeNames(CliContext context) =>
        (context.Client.Get<VolumesListResponse>("/volumes").Volumes ?? []).Select(volume => volume.Name);

    // Cluster volumes (CSI) are not offered: their flags are left out.
    private static void CreateFlags(FlagSet flags)
    {
        flags.AddText("driver,d", "Specify volume driver name", "local");
        flags.AddList("label", "Set metadata for a volume", FlagChecks.Label);
        flags.Add("opt", "o", FlagKind.Map, "map", "Set driver specific options (default map[])");
        // Of before the argument; Docker's CLI takes it still and does not show it.
        flags.Add(new Flag("name", "", FlagKind.Text, "string", "Specify volume name") { Hidden = true });
    }

    private static void ListFlags(FlagSet flags)
    {
        flags.Bool("cluster", "", "Show the volumes of all nodes");
        flags.AddFilter("Provide filter values (e.g. \"dangling=true\")");
        flags.AddText("format", FlagTexts.ListFormat);
        flags.Bool("quiet", "q", "Only display volume names");
    }

    private static int Create(Invocation invocation)
    {
        var flags = invocation.Flags;
        if (invocation.Args.Count > 0 && flags.Text("name").Length > 0)
        {
            throw new CliException("conflicting options: cannot specify a volume-name through both --name and as a positional arg");
        }

        var volume = new VolumesCreateParameters
        {
            Name = invocation.Args.Count > 0 ? invocation.Args[0] : flags.Text("name"),
            Driver = flags.Text("driver"),
            DriverOpts = KeyValue.ToDictionary(flags.List("opt")),
            Labels = KeyValue.ToDictionary(flags.List("label")),
        };
        var created = invocation.Context.Client.Post("/volumes/create", volume, EngineJson.Default.VolumesCreateParameters);
        invocation.Out.WriteLine(created.Read<VolumeResponse>().Name);
        return 0;
    }

    private static int Prune(Invocation invocation)
    {
        var isWhole = invocation.Flags.IsSet("all");
        var filters = Filters.FromFlag(invocation.Flags);
        if (isWhole)
        {
            filters.Add("all", "true");
        }

        var unused = $"{(isWhole ? "all" : "anonymous")} local volumes not used by at least one container";
        var retired = filters.Get("until").Count > 0 ? ", and the data that removed services have set aside" : "";
        return Pruning.Run(invocation, "volume", unused + retired, filters);
    }

    private static int List(Invocation invocation)
    {
        var flags = invocation.Flags;
        if (flags.IsSet("cluster"))
        {
            return ClusterVolumeCommands.List(invocation);
        }

        var headers = ListFormat.Titles("Name=VOLUME NAME,Driver,Scope,Mountpoint,Labels");
        var listed = invocation.Context.Client.Get<VolumesListResponse>(Filters.FromFlag(flags).AppendTo("/volumes"));
        var volumes = (listed.Volumes ?? []).OrderBy(volume => volume.Name, NaturalOrder.Instance);
        ListFormat.Write(
            invocation, ListFormat.Asked(flags, "{{.Name}}"), "{{.Driver}}\t{{.Name}}", headers,
            volumes.Select(volume => new TemplateRow("*formatter.volumeContext")
            {
                ["Name"] = volume.Name,
                ["Driver"] = volume.Driver,
                ["Scope"] = volume.Scope,
                ["Mountpoint"] = volume.Mountpoint,
                ["Labels"] = Labels.Join(volume.Labels),
                Labels = Labels.Sorted(volume.Labels),
            }));
        return 0;
    }
}
