using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands;

/// <summary><c>context</c>: named engines, shared with Docker's CLI.</summary>
internal static class ContextCommands
{
    private const string Default = EngineChoice.DefaultContext;

    public static Command Group => new()
    {
        Use = "context",
        Short = "Manage contexts",
        Commands =
        [
            new Command
            {
                Use = "create [OPTIONS] CONTEXT", Short = "Create a context", Run = Create,
                Example = "{0} context create production --docker host=ssh://deploy@10.0.0.1",
                Flags = flags =>
                {
                    EndpointFlags(flags);
                    flags.AddText("from", "Copy this context");
                },
            },
            new Command
            {
                Use = "update [OPTIONS] CONTEXT", Short = "Update a context", Flags = EndpointFlags, Run = Update, Complete = Names,
            },
            new Command
            {
                Use = "ls [OPTIONS]", Aliases = ["list"], Short = "List contexts", Run = List,
                Flags = flags =>
                {
                    flags.AddText("format", FlagTexts.ListFormat);
                    flags.Bool("quiet", "q", "Only show context names");
                },
            },
            new Command
            {
                Use = "inspect [OPTIONS] [CONTEXT...]", Short = "Display detailed information on contexts", Run = Inspect, Complete = Names,
                Flags = flags => flags.AddText("format,f", FlagTexts.InspectFormat),
            },
            new Command
            {
                Use = "rm CONTEXT [CONTEXT...]", Aliases = ["remove"], Short = "Remove contexts", Run = Remove, Complete = Names,
                Flags = flags => flags.Bool("force", "f", "Force the removal of a context in use"),
            },
            new Command { Use = "use CONTEXT", Short = "Set the current context", Run = Use, Complete = Names },
            new Command { Use = "show", Short = "Print the name of the current context", Run = Show },
            new Command { Use = "export CONTEXT [FILE|-]", Short = "Export a context to a tar archive", Run = Export, Complete = Names },
            new Command { Use = "import CONTEXT FILE|-", Short = "Import a context from a tar or zip archive", Run = Import },
        ],
    };

    private static void EndpointFlags(FlagSet flags)
    {
        flags.AddText("description", "Description of the context");
        flags.AddList("docker", ContextEndpoint.Usage);
    }

    private static ContextStore Store(CliContext context) => context.EngineChoice.Config.Contexts;

    private static IEnumerable<string> Names(CliContext context) => Store(context).Names().Append(Default);

    /// <summary>The default context is not stored: it is what the flags and the environment say.</summary>
    private static StoredContext Find(CliContext context, string name)
    {
        if (name != Default)
        {
            return Store(context).Read(name);
        }

        var host = context.EngineChoice.DefaultHost();
        var found = StoredContext.Of(host.ToString(), host.Tls);
        found.Meta["Name"] = Default;
        return found;
    }

    private static int Create(Invocation invocation)
    {
        var (context, flags) = (invocation.Context, invocation.Flags);
        CheckIsNew(invocation);
        if (flags.Changed("docker") && flags.Changed("from"))
        {
            throw new CliException("cannot use --docker flag when --from is set");
        }

        var source = flags.Changed("from") ? flags.Text("from") : context.EngineChoice.Context;
        return Save(invocation, flags.Changed("docker") ? StoredContext.Of("", null) : Find(context, source), "created");
    }

    private static int Update(Invocation invocation)
    {
        ContextStore.CheckName(invocation.Args[0]);
        return Save(invocation, Store(invocation.Context).Read(invocation.Args[0]), "updated");
    }

    private static int Import(Invocation invocation)
    {
        CheckIsNew(invocation);
        using var input = invocation.Args[1] == "-" ? invocation.Context.OpenInput() : File.OpenRead(invocation.Args[1]);
        return Save(invocation, ContextArchive.Read(BoundedInput.Bytes(input, invocation.Args[1])), "imported");
    }

    private static void CheckIsNew(Invocation invocation)
    {
        var name = invocation.Args[0];
        ContextStore.CheckName(name);
        if (Store(invocation.Context).Contains(name))
        {
            throw new CliException($"context \"{name}\" already exists");
        }
    }

    /// <summary>Applies the flags that were given, and stores the context.</summary>
    private static int Save(Invocation invocation, StoredContext stored, string done)
    {
        var (context, flags, name) = (invocation.Context, invocation.Flags, invocation.Args[0]);
        if (flags.Changed("docker"))
        {
            stored.UseEndpointOf(ContextEndpoint.Parse(flags.List("docker"), other => Find(context, other)));
        }

        if (flags.Changed("description") && flags.Text("description") is { Length: > 0 } description)
        {
            stored.Description = description;
        }

        Store(context).Write(name, stored);
        invocation.Out.WriteLine(name);
        context.Flush();
        invocation.Error.WriteLine($"Successfully {done} context \"{name}\"");
        return 0;
    }

    private static int List(Invocation invocation)
    {
        var context = invocation.Context;
        var current = context.EngineChoice.Context;
        var rows = Names(context).Append(current).Distinct().Order(NaturalOrder.Instance).Select(name =>
        {
            var found = name == Default || Store(context).Contains(name) ? Find(context, name) : null;
            return new TemplateRow("*formatter.clientContextContext")
            {
                ["Name"] = name,
                ["Current"] = name == current,
                ["Description"] = name == Default ? "Current DOCKER_HOST based configuration" : found?.Description ?? "",
                ["DockerEndpoint"] = found?.Host ?? "",
                ["Error"] = found is null ? GoText.Ellipsis(Store(context).NotFound(name), 45) : "",
            };
        });
        ListFormat.Write(
            invocation, invocation.Flags.IsSet("quiet") ? "{{.Name}}" : invocation.Flags.Text("format"),
            "{{.Name}}{{if .Current}} *{{end}}\t{{.Description}}\t{{.DockerEndpoint}}\t{{.Error}}",
            ListFormat.Titles("Name,Current=,Description,DockerEndpoint,Error"), rows);
        WarnOfOverride(context);
        return 0;
    }

    private static int Inspect(Invocation invocation)
    {
        var context = invocation.Context;
        return InspectFormat.Write(invocation, invocation.Args.DefaultIfEmpty(context.EngineChoice.Context), null, name =>
        {
            var (meta, tls) = Find(context, name);
            var material = new JsonObject();
            foreach (var files in tls.Keys.Order(StringComparer.Ordinal).GroupBy(file => file.Split('/')[0]))
            {
                material[files.Key] = new JsonArray([.. files.Select(file => (JsonNode)Path.GetFileName(file))]);
            }

            meta["TLSMaterial"] = material;
            meta["Storage"] = new JsonObject
            {
                ["MetadataPath"] = name == Default ? "<IN MEMORY>" : Store(context).MetaFolder(name),
                ["TLSPath"] = name == Default ? "<IN MEMORY>" : Store(context).TlsFolder(name),
            };
            var text = new StringBuilder();
            JsonText.Write(text, Json.Parse(meta.ToJsonString()).Element, escapeHtml: true);
            return Encoding.UTF8.GetBytes(text.ToString());
        });
    }

    private static int Remove(Invocation invocation) => Each.Run(invocation, name =>
    {
        var context = invocation.Context;
        var refusal = name == Default ? "cannot be removed"
            : invocation.Flags.IsSet("force") ? null
            : name == context.EngineChoice.Context ? "is in use, set -f flag to force remove"
            : Store(context).Contains(name) ? null
            : "does not exist";
        if (refusal is not null)
        {
            throw new CliException($"context \"{name}\" {refusal}");
        }

        if (context.EngineChoice.Config.Read().Text("currentContext") == name)
        {
            context.EngineChoice.Config.SetCurrentContext("");
        }

        Store(context).Remove(name);
        return name;
    });

    private static int Use(Invocation invocation)
    {
        var (context, name) = (invocation.Context, invocation.Args[0]);
        if (name != Default && !Store(context).Contains(name))
        {
            throw new CliException(Store(context).NotFound(name));
        }

        context.EngineChoice.Config.SetCurrentContext(name == Default ? "" : name);
        invocation.Out.WriteLine(name);
        context.Flush();
        invocation.Error.WriteLine($"Current context is now \"{name}\"");
        if (name != Default)
        {
            WarnOfOverride(context);
        }

        return 0;
    }

    private static int Show(Invocation invocation)
    {
        invocation.Out.WriteLine(invocation.Context.EngineChoice.Context);
        return 0;
    }

    private static int Export(Invocation invocation)
    {
        var context = invocation.Context;
        var stored = Find(context, invocation.Args[0]);
        var target = invocation.Args is [_, var given] ? given : $"{invocation.Args[0]}.dockercontext";
        if (target == "-" && context.OutputIsTerminal)
        {
            throw new CliException("an archive is not written to a terminal: name a file, or redirect the output");
        }

        if (target != "-" && OutputFile.FindRegular(target) is not null)
        {
            throw new CliException($"the file {target} already exists: remove it, or name another");
        }

        OutputFile.Write(context, target == "-" ? "" : target, output => ContextArchive.Write(stored, output));
        if (target != "-")
        {
            invocation.Error.WriteLine($"Written file \"{target}\"");
        }

        return 0;
    }

    private static void WarnOfOverride(CliContext context)
    {
        if (context.EngineChoice.HostVariable is { } variable)
        {
            context.Flush();
            context.Error.WriteLine($"Warning: {variable} overrides the current context. Unset it, or use the global --context flag.");
        }
    }
}
