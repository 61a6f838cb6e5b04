using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary><c>swarm secret ...</c> and <c>swarm config ...</c>, which differ in little.</summary>
internal sealed class SecretCommands
{
    // Fits a request in base64. The daemon names its own, lower limit.
    private const int MaxReadBytes = 4 << 20;

    private readonly string _kind;
    private readonly GoType _type;

    private SecretCommands(string kind)
    {
        _kind = kind;
        _type = new GoType($"swarm.{char.ToUpperInvariant(kind[0])}{kind[1..]}", "ID", "Meta", "Version", "CreatedAt", "UpdatedAt", "Spec");
    }

    public static Command SecretGroup => new SecretCommands("secret").BuildGroup();

    public static Command ConfigGroup => new SecretCommands("config").BuildGroup();

    private bool IsSecret => _kind == "secret";

    private Command BuildGroup()
    {
        var upper = _kind.ToUpperInvariant();
        return new Command
        {
            Use = _kind,
            Short = $"Manage Swarm {_kind}s",
            Commands =
            [
                new Command
                {
                    Use = IsSecret ? "create [OPTIONS] SECRET [file|-]" : "create [OPTIONS] CONFIG file|-",
                    Short = IsSecret ? "Create a secret from a file or STDIN as content" : "Create a config from a file or STDIN",
                    Arguments = IsSecret ? ArgumentCount.Between(1, 2) : ArgumentCount.Exactly(2),
                    Flags = IsSecret ? SecretFlags.Create : SecretFlags.ConfigCreate, Run = Create,
                    Example = $"echo 123 | {{0}} {_kind} create answer -",
                },
                new Command
                {
                    Use = $"inspect [OPTIONS] {upper} [{upper}...]", Short = $"Display detailed information on one or more {_kind}s",
                    Flags = ServiceFlags.Inspect, Run = Inspect, Complete = AllNames,
                },
                new Command
                {
                    Use = "ls [OPTIONS]", Aliases = ["list"], Short = $"List {_kind}s",
                    Flags = ServiceFlags.Ls, Run = Ls,
                },
                new Command
                {
                    Use = $"rm {upper} [{upper}...]", Aliases = ["remove"], Short = $"Remove one or more {_kind}s",
                    Complete = AllNames,
                    Run = invocation => Each.Run(invocation, name =>
                    {
                        invocation.Context.Client.Delete($"/{_kind}s/{Query.Escape(name)}");
                        return name;
                    }),
                },
                new Command
                {
                    Use = $"update [OPTIONS] {upper} file|-", Short = $"Make a new version of a {_kind} and move its services to it",
                    Flags = SecretFlags.Update, Run = Update, Complete = AllNames,
                    Example = $"echo 456 | {{0}} {_kind} update answer -",
                },
            ],
        };
    }

    private IEnumerable<string> AllNames(CliContext context) =>
        context.Client.GetAll<EngineSecret>($"/{_kind}s").Select(item => item.Name);

    private int Create(Invocation invocation)
    {
        var flags = invocation.Flags;
        var driver = IsSecret ? flags.Text("driver") : "";
        if (driver.Length > 0 && invocation.Args.Count > 1)
        {
            throw new CliException("When using secret driver secret data must be empty");
        }

        var name = invocation.Args[0];
        var labels = KeyValue.ToDictionary(flags.List("label"));
        var data = driver.Length > 0 ? null : ReadData(invocation, _kind, invocation.Args.Count > 1 ? invocation.Args[1] : "-");
        var templating = Driver(flags.Text("template-driver"));
        var client = invocation.Context.Client;
        var created = IsSecret
            ? client.Post("/secrets/create", new() { Name = name, Labels = labels, Data = data, Driver = Driver(driver), Templating = templating }, EngineJson.Default.SwarmSecretSpec)
            : client.Post("/configs/create", new() { Name = name, Labels = labels, Data = data, Templating = templating }, EngineJson.Default.SwarmConfigSpec);
        invocation.Out.WriteLine(created.Read<ServiceCreateResponse>().ID);
        return 0;
    }

    private int Update(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var existing = client.Get<EngineSecret>($"/{_kind}s/{Query.Escape(invocation.Args[0])}");
        var upload = new FileUpload(_kind, existing.Name, existing, ReadData(invocation, _kind, invocation.Args[1]));
        var rotations = StackRotation.For(invocation, _kind, upload.Name);
        rotations.ForEach(rotation => rotation.AwaitTurn());
        var (id, moves) = upload.Send(client, rotations.SelectMany(rotation => rotation.ServiceIds));
        invocation.Out.WriteLine(id);
        if (id == existing.ID)
        {
            invocation.Error.WriteLine($"{_kind} {upload.Name} has this content already");
        }

        // Every stack gets its deployment before any wait, so that the swarm finishes all of them if this client leaves.
        List<string> errors = [];
        List<Action> waits = [];
        foreach (var rotation in rotations.Where(rotation => rotation.IsDue(_kind, upload.Name, id)))
        {
            try
            {
                var answer = rotation.Commit(id);
                invocation.Error.WriteLine($"stack {rotation.Stack} moves to the new version in deployment {answer.Number}");
                answer.Notes.ForEach(invocation.Error.WriteLine);
                waits.Add(() => DeploymentWatch.Wait(invocation, rotation.Stack, answer, timeout: null));
            }
            catch (Exception error) when (error is EngineException or CliException { ExitCode: 1 })
            {
                errors.Add($"stack {rotation.Stack} keeps the old version until you repeat this command: {error.Message}");
            }
        }

        var jobs = moves.FindAll(name => ServiceCommands.Read(client, name).JobStatus is not null);
        moves.ForEach(name => invocation.Error.WriteLine(jobs.Contains(name) ? $"job {name} gets the new version when it runs next" : $"service {name} moves to the new version"));
        invocation.Context.Flush();
        if (!invocation.Flags.IsSet("detach"))
        {
            WaitForStacks(waits, errors);
            WaitForServices(invocation, moves.Except(jobs), errors);
        }

        return errors.Count == 0 ? 0 : throw new CliException(string.Join('\n', errors));
    }

    private static void WaitForStacks(List<Action> waits, List<string> errors)
    {
        foreach (var wait in waits)
        {
            try
            {
                wait();
            }
            catch (CliException error) when (error.ExitCode == 1)
            {
                errors.Add(error.Message);
            }
        }
    }

    private static void WaitForServices(Invocation invocation, IEnumerable<string> services, List<string> errors)
    {
        var context = invocation.Context;
        using var interrupt = new CancellationTokenSource();
        using var registration = context.CatchInterrupt(interrupt);
        foreach (var name in services.TakeWhile(_ => !interrupt.IsCancellationRequested))
        {
            try
            {
                ServiceProgress.Wait(context, name, invocation.Flags.IsSet("quiet"));
                if (ServiceCommands.Read(context.Client, name).UpdateState.StartsWith("rollback", StringComparison.Ordinal))
                {
                    errors.Add($"{name}: rolled back to the version before");
                }
            }
            catch (CliException error)
            {
                errors.Add($"{name}: {error.Message}");
            }
        }
    }

    private static SwarmDriver? Driver(string name) => name.Length > 0 ? new() { Name = name } : null;

    /// <summary>The content for a secret or config from a file, or from standard input for <c>-</c>; never empty.</summary>
    internal static byte[] ReadData(Invocation invocation, string kind, string file)
    {
        var isSecret = kind == "secret";
        var prefix = isSecret ? "" : $"Error reading content from \"{file}\": ";
        byte[] data;
        if (file == "-")
        {
            using var hidden = isSecret ? TerminalMode.Hidden() : null;
            if (isSecret && invocation.Context.InputIsTerminal)
            {
                invocation.Error.Write("Please enter the secret (it is not shown), then Ctrl-D on a line of its own:\n");
                invocation.Error.Flush();
            }

            using var input = invocation.Context.OpenInput();
            data = BoundedInput.Bytes(input, "STDIN", MaxReadBytes);
        }
        else if (Directory.Exists(file))
        {
            throw new CliException($"{prefix}error reading from {file}: read {file}: is a directory");
        }
        else
        {
            data = File.Exists(file)
                ? BoundedInput.Bytes(file, MaxReadBytes)
                : throw new CliException($"{prefix}error reading from {file}: open {file}: no such file or directory");
        }

        return data.Length > 0
            ? data
            : throw new CliException($"{prefix}error reading from {(file == "-" ? "STDIN" : file)}: data is empty");
    }

    private int Ls(Invocation invocation)
    {
        var flags = invocation.Flags;
        var now = invocation.Context.Time.GetUtcNow();
        var headers = ListFormat.Titles("ID,Name,CreatedAt=CREATED,UpdatedAt=UPDATED,Labels");
        if (IsSecret)
        {
            headers["Driver"] = "DRIVER";
        }

        var items = invocation.Context.Client.GetAll<EngineSecret>(Filters.FromFlag(flags).AppendTo($"/{_kind}s"))
            .OrderBy(item => item.Name, NaturalOrder.Instance);
        ListFormat.Write(
            invocation, ListFormat.Asked(flags),
            IsSecret ? "{{.ID}}\t{{.Name}}\t{{.Driver}}\t{{.CreatedAt}}\t{{.UpdatedAt}}" : "{{.ID}}\t{{.Name}}\t{{.CreatedAt}}\t{{.UpdatedAt}}",
            headers, items.Select(item => Row(item, now)));
        return 0;
    }

    private TemplateRow Row(EngineSecret item, DateTimeOffset now)
    {
        var row = new TemplateRow($"*{_kind}.{_kind}Context")
        {
            ["ID"] = item.ID,
            ["Name"] = item.Name,
            ["CreatedAt"] = PrettyTime.Ago(PrettyTime.Parse(item.CreatedAt), now),
            ["UpdatedAt"] = PrettyTime.Ago(PrettyTime.Parse(item.UpdatedAt), now),
            ["Labels"] = Labels.Join(item.Spec.Labels),
        };
        row.Labels = Labels.Sorted(item.Spec.Labels);
        if (IsSecret)
        {
            row["Driver"] = item.Spec.Driver?.Name ?? "";
        }

        return row;
    }

    private int Inspect(Invocation invocation)
    {
        var pretty = InspectFormat.IsPretty(invocation);
        byte[] Fetch(string name) => invocation.Context.Client.GetBytes($"/{_kind}s/{Query.Escape(name)}");
        return pretty
            ? Each.Run(invocation, name =>
            {
                WritePretty(invocation.Out, Json.Parse(Fetch(name)).Read<EngineSecret>());
                return null;
            })
            : InspectFormat.Write(invocation, invocation.Args, _type, Fetch);
    }

    private void WritePretty(TextWriter output, EngineSecret item)
    {
        var gap = IsSecret ? "              " : "\t\t\t";
        output.Write($"ID:{gap}{item.ID}\nName:{gap}{item.Name}\n");
        var labels = Labels.Sorted(item.Spec.Labels);
        if (labels.Count > 0)
        {
            output.Write("Labels:\n");
            foreach (var (key, value) in labels)
            {
                output.Write(PrintableWriter.Cell($" - {key}{(value.Length > 0 ? "=" : "")}{value}") + "\n");
            }
        }

        var separator = IsSecret ? "" : "    \t";
        if (IsSecret)
        {
            output.Write($"Driver:            {item.Spec.Driver?.Name}\n");
        }

        output.Write($"Created at:        {separator}{PrettyTime.Format(item.CreatedAt)}\n");
        output.Write($"Updated at:        {separator}{PrettyTime.Format(item.UpdatedAt)}\n");
        if (!IsSecret)
        {
            output.Write($"Data:\n{System.Text.Encoding.UTF8.GetString(item.Spec.Data ?? [])}\n");
        }
    }
}
