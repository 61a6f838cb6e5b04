using System.Runtime.InteropServices;
using SwarmNet.Cli.Systems;

namespace SwarmNet.Cli.CommandLine;

/// <summary>Another mode of the terminal on standard input, until this is disposed or a signal ends the program. Without a terminal nothing changes.</summary>
internal sealed class TerminalMode : IDisposable
{
    private readonly Action? _restore;
    private readonly PosixSignalRegistration[] _endings;

    private TerminalMode(Func<Action?> change)
    {
        // Ctrl-C and the like still end the program, and would leave a shell that shows nothing.
        _endings = [.. Signals.Ending.Select(ending => PosixSignalRegistration.Create(ending.Signal, RestoreIfEnding))];
        _restore = change();
    }

    /// <summary>The output may have UTF-8 and escape sequences. Null where a terminal needs no change for that.</summary>
    public static TerminalMode? ForOutput() => Terminal.Current.PrepareOutput() is { } undo ? new(() => undo) : null;

    /// <summary>What is typed is not shown.</summary>
    public static TerminalMode Hidden() => new(() => Terminal.Current.ChangeInput(raw: false));

    /// <summary>Every key comes as it is typed, Ctrl-C too: another terminal, in a container, makes of them what it will.</summary>
    public static TerminalMode Raw() => new(() => Terminal.Current.ChangeInput(raw: true));

    public void Dispose()
    {
        _restore?.Invoke();
        Array.ForEach(_endings, ending => ending.Dispose());
    }

    /// <summary>What was registered later is asked first, and may have another use for the signal.</summary>
    private void RestoreIfEnding(PosixSignalContext signal)
    {
        if (!signal.Cancel)
        {
            _restore?.Invoke();
        }
    }
}
