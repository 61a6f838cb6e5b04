using System.Runtime.InteropServices;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>While this exists, Ctrl+C, SIGTERM and SIGHUP end only the steps that allow it, so that the command can tidy up.</summary>
internal sealed class Interruption : IDisposable
{
    private readonly CancellationTokenSource _signalled = new();
    private readonly List<IDisposable> _registrations;

    public Interruption(CliContext context) => _registrations =
    [
        context.CatchInterrupt(_signalled),
        PosixSignalRegistration.Create(PosixSignal.SIGTERM, Handle),
        PosixSignalRegistration.Create(PosixSignal.SIGHUP, Handle),
    ];

    /// <summary>Runs a step that may block in a read or a write. A signal abandons it, so it must change nothing that tasks use.</summary>
    public T Allow<T>(Func<T> step)
    {
        try
        {
            _signalled.Token.ThrowIfCancellationRequested();
            return OwnThread.RunAsync(step)
                .WaitAsync(_signalled.Token).GetAwaiter().GetResult();
        }
        catch (Exception) when (_signalled.IsCancellationRequested)
        {
            // Ctrl+C also ends the other programs of a pipeline, so the step may have failed first.
            throw new CliException("Interrupted.", 130);
        }
    }

    /// <inheritdoc cref="Allow{T}"/>
    public void Allow(Action step) => Allow(() =>
    {
        step();
        return true;
    });

    public void Dispose()
    {
        _registrations.ForEach(registration => registration.Dispose());
        _signalled.Dispose();
    }

    private void Handle(PosixSignalContext signal)
    {
        signal.Cancel = true;
        _signalled.Cancel();
    }
}
