using System.Text;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>Writes the lines of several tasks as Compose does, each behind its task's name. Any thread may use it.</summary>
/// <param name="invocation">The command.</param>
/// <param name="keys">The services, whose longest name sets the width of the prefix.</param>
internal sealed class LogPrinter(Invocation invocation, IEnumerable<string> keys) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Stream _output = invocation.Context.OpenOutput(false);
    private readonly Stream _error = invocation.Context.OpenOutput(true);
    private readonly int _width = keys.Select(key => key.Length).DefaultIfEmpty().Max() + 3;
    private readonly bool _hasPrefix = !invocation.Flags.IsSet("no-log-prefix");
    private readonly bool _hasTime = invocation.Flags.IsSet("timestamps");
    private bool _isClosed;

    /// <summary>Whether a task's standard error goes to standard output too.</summary>
    public bool MergesStreams { get; init; }

    public static void AddFlags(FlagSet flags, string timestampsShorthand)
    {
        flags.Bool("no-color", "", "Print logs without colours, as always");
        flags.Bool("no-log-prefix", "", "Do not print the task's name before each line");
        flags.Bool("timestamps", timestampsShorthand, "Print the time of each line");
    }

    public void Write(string task, LogLine line)
    {
        var prefix = (_hasPrefix ? $"{task.PadRight(_width)} | " : "") + (_hasTime ? $"{line.Time} " : "");
        var target = line.IsError && !MergesStreams ? _error : _output;
        Write(target, [.. Encoding.UTF8.GetBytes(PrintableWriter.Escape(prefix)), .. line.Text, (byte)'\n']);
    }

    public void Status(string text) => Write(_output, Encoding.UTF8.GetBytes(PrintableWriter.Escape(text) + "\n"));

    public void Dispose()
    {
        lock (_lock)
        {
            _isClosed = true;
            _output.Dispose();
            _error.Dispose();
        }
    }

    private void Write(Stream target, byte[] bytes)
    {
        lock (_lock)
        {
            if (!_isClosed)
            {
                target.Write(bytes);
            }
        }
    }
}
