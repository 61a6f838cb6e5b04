using System.Runtime.InteropServices;
using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Systems;

namespace SwarmNet.Cli.Top;

/// <summary>The terminal's alternate screen, without cursor and wrapping (xterm's modes 1049, 25 and 7), until this is disposed or the program is ended.</summary>
internal sealed class TopTerminal : IDisposable
{
    private readonly TerminalMode _mode = TerminalMode.Raw();
    private readonly Stream _output;
    private readonly PosixSignalRegistration _ending;
    private string[] _shown = [];
    private (int Width, int Height) _size;

    public TopTerminal(Stream output)
    {
        _output = output;
        _ending = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Leave());
        output.Write("\e[?1049h\e[?25l\e[?7l"u8);
    }

    public static (int Width, int Height) Size => Terminal.Current.Size is { Columns: > 0, Rows: > 0 } size ? size : (80, 24);

    /// <summary>What is typed within a moment; Ctrl-C when the terminal is gone. No read stays behind that would take a key from the next command.</summary>
    public static string Read() => Terminal.Current.ReadKeys(milliseconds: 100) ?? "\u0003";

    /// <summary>Writes the lines that differ from those shown.</summary>
    public void Draw(string[] lines, (int Width, int Height) size)
    {
        var changed = lines.Index().Where(line => size != _size || line.Item != _shown[line.Index]);
        _output.Write(Encoding.UTF8.GetBytes(string.Concat(changed.Select(line => $"\e[{line.Index + 1};1H\e[2K{line.Item}"))));
        (_shown, _size) = (lines, size);
    }

    public void Dispose()
    {
        _ending.Dispose();
        _mode.Dispose();
        Leave();
        _output.Dispose();
    }

    private void Leave() => _output.Write("\e[?7h\e[?25h\e[?1049l"u8);
}
