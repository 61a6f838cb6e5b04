using System.Net.Sockets;
using System.Security.Cryptography;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Plugins;
using SwarmNet.Cli.Systems;
using SwarmNet.Compose;
using SwarmNet.Portable;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.CommandLine;

/// <summary>Finds the command that the arguments name, parses its flags, runs it, and turns errors into Docker's texts and exit codes.</summary>
internal sealed class CommandRunner
{
    /// <summary>The exit code of a command whose process's outcome is unknown, as of <c>docker run</c>.</summary>
    public const int UnknownOutcome = 125;

    private readonly CliContext _context;
    private readonly Command _root;
    private List<string> _words = [];

    public CommandRunner(CliContext context, Command root)
    {
        _context = context;
        _root = root;
    }

    public static string UseLine(string path, Command command) =>
        path + command.Use[command.Name.Length..].Replace("{0}", path.Split(' ')[0], StringComparison.Ordinal);

    public async Task<int> RunAsync(string[] args, CancellationToken cancellationToken)
    {
        try
        {
            var exitCode = await DispatchAsync(args, cancellationToken);
            _context.Flush();
            return exitCode;
        }
        catch (CliException error)
        {
            if (error.Message.Length > 0)
            {
                Report(error.Message);
            }

            return error.ExitCode;
        }
        catch (EngineException error)
        {
            Report(Describe(error));
            return 1;
        }
        catch (EngineUnreachableException error)
        {
            Say(error.Message);
            return 1;
        }
        catch (OutputException error) when (error.IsBrokenPipe)
        {
            // "... | head" has seen enough: the code of a program that SIGPIPE ends, which is silent too.
            return 141;
        }
        catch (BrokenStreamException error)
        {
            Say(error.Message);
            return UnknownOutcome;
        }
        catch (IOException error) when (error is HttpIOException or { InnerException: SocketException })
        {
            Say($"the connection to the daemon broke, so output may be missing: {error.Message}");
            return 1;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ComposeException or FormatException
            or CryptographicException)
        {
            Say(error.Message);
            return 1;
        }
        catch (Exception error)
        {
            var program = _context.ProgramName;
            Say(_context.IsDebug
                ? error.ToString()
                : $"{program}: unexpected error: {error.Message}\nRun '{program} --debug ...' for the details that a bug report needs.");
            return 1;
        }
        finally
        {
            FlushAfterError();
        }
    }

    private void Report(string error)
    {
        Say(error);
        if (!_context.IsDocker && _root.Hint?.Invoke(_context, _words, error) is { } hint)
        {
            Say(hint);
        }
    }

    private void Say(string error)
    {
        try
        {
            _context.Error.WriteLine(error);
        }
        catch (OutputException)
        {
            // Its reader has gone. The exit code still tells of the failure.
        }
    }

    private void FlushAfterError()
    {
        try
        {
            _context.Flush();
        }
        catch (IOException)
        {
            // Nobody reads the rest. What is to be said of it was said.
        }
    }

    public static string Describe(EngineException error) => $"Error response from daemon: {error.Message}";

    private async Task<int> DispatchAsync(string[] args, CancellationToken cancellationToken)
    {
        var program = _context.ProgramName;
        var flags = _root.DeclareFlags();
        List<string> rest;
        try
        {
            rest = flags.Parse(args, interspersed: false);
        }
        catch (FormatException error)
        {
            throw new CliException($"{error.Message}\n\nUsage:  {program} [OPTIONS] COMMAND [ARG...]\n\nRun '{program} --help' for more information", 125);
        }

        if (_context.ApplyGlobalFlags(flags) is { } exit)
        {
            return exit;
        }

        if (rest.Count == 0 || flags.HelpAsked)
        {
            HelpWriter.Write(_context.Out, program, _context.IsDocker ? WithPlugins() : _root, flags, _context.Width, program);
            return 0;
        }

        if (PluginCall.For(_context, _root, args[..^rest.Count], [.. rest]) is { } plugin)
        {
            _context.Flush();
            return plugin.Exec();
        }

        _words = rest;
        return await DispatchAsync(_root, program, rest, cancellationToken);
    }

    /// <summary>For help, where Docker marks plugins with a star.</summary>
    private Command WithPlugins() => _root.With(
    [
        .. CliPlugin.All(_context, _root).Where(plugin => plugin.Error is null)
            .Select(plugin => new Command { Use = plugin.Name + "*", Short = plugin.Metadata.Text("ShortDescription") }),
    ]);

    private async Task<int> DispatchAsync(Command parent, string path, List<string> args, CancellationToken cancellationToken)
    {
        if (parent == _root && args[0] == "help")
        {
            args = [.. args.Skip(1), "--help"];
        }

        if (parent != _root && parent.Flags is not null)
        {
            var flags = parent.DeclareFlags();
            var rest = Parse(parent with { Interspersed = false }, path, flags, args);
            args = rest.Count == 0 ? args : [rest[0], .. flags.Repeat([.. flags.All.Select(flag => flag.Name)]), .. rest[1..]];
        }

        var command = parent.Find(args[0]);
        if (command is null && parent.Alternative?.Invoke(args[0]) is { } alternative)
        {
            throw new CliException($"{path} has no {args[0]}: {alternative}");
        }

        if (command is null && !args[0].StartsWith('-'))
        {
            var known = parent.Commands.Where(child => !child.Hidden).SelectMany(child => child.Aliases.Prepend(child.Name));
            var usage = parent == _root ? "" : $"\n\nUsage:  {path}";
            var hint = (_context.IsDocker && parent == _root ? DockerCli.Hint(args[0]) : null) ?? Suggestion.For(args[0], known);
            throw new CliException(
                $"{_context.ProgramName}: unknown command: {path} {args[0]}{hint}{usage}\n\nRun '{path} --help' for more information");
        }

        if (command is null)
        {
            command = parent;
        }
        else
        {
            // "swarm swarm join" is "swarm join".
            path = parent == _root && command.Name == path ? path : $"{path} {command.Name}";
            args = args[1..];
        }

        if (command.Commands.Length > 0 && args.Count > 0 && command != parent)
        {
            return await DispatchAsync(command, path, args, cancellationToken);
        }

        if (command.RawArguments)
        {
            return await command.RunAsync!([.. args], cancellationToken);
        }

        return Run(command, path, args);
    }

    private static List<string> Parse(Command command, string path, FlagSet flags, List<string> args)
    {
        try
        {
            return flags.Parse(args.ToArray(), command.Interspersed);
        }
        catch (FormatException error)
        {
            throw new CliException(
                $"{error.Message}\n\nUsage:  {UseLine(path, command)}\n\nRun '{path} --help' for more information", command.UsageExitCode);
        }
        catch (NotSupportedException refusal)
        {
            throw new CliException(refusal.Message, command.UsageExitCode);
        }
    }

    private int Run(Command command, string path, List<string> args)
    {
        var flags = command.DeclareFlags();
        var rest = Parse(command, path, flags, args);
        if (flags.HelpAsked)
        {
            HelpWriter.Write(_context.Out, path, command, flags, _context.Width);
            return 0;
        }

        if (command.Run is null)
        {
            // A group alone: help, on standard error as Docker does.
            HelpWriter.Write(_context.Error, path, command, flags, _context.Width);
            return 0;
        }

        if (command.Arguments.Complaint(rest.Count) is { } complaint)
        {
            var hint = command.Arguments.Max == int.MaxValue ? "See" : "Run";
            throw new CliException(
                $"{_context.ProgramName}: '{path}' {complaint}\n\nUsage:  {UseLine(path, command)}\n\n{hint} '{path} --help' for more information");
        }

        flags.Warnings.ToList().ForEach(_context.Error.WriteLine);
        ClientDefaults.ApplyFormat(_context, path, flags);
        ClientDefaults.ApplyPlatform(_context, command, flags);
        return command.Run(new Invocation(_context, command, path, flags, rest));
    }
}
