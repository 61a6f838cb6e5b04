using System.Runtime.InteropServices;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Progress;

namespace SwarmNet.Cli.Features.OneOffs;

/// <summary>Catches Ctrl+C and SIGTERM while a job is created and awaited, where they would end the program and leave the job.</summary>
internal sealed class OneOffInterrupt : IDisposable
{
    private readonly CancellationTokenSource _caught = new();
    private readonly CliContext _context;
    private readonly List<IDisposable> _registrations;

    public OneOffInterrupt(CliContext context)
    {
        _context = context;
        _registrations = [context.CatchInterrupt(_caught), PosixSignalRegistration.Create(PosixSignal.SIGTERM, Catch)];
    }

    public bool IsCaught => _caught.IsCancellationRequested;

    /// <summary>Repeats a check until it returns true. False if the user has interrupted, also before this wait.</summary>
    public bool Wait(Func<bool> check, bool isEager) =>
        !IsCaught && Convergence.Wait(_context, () => IsCaught || check(), isEager) && !IsCaught;

    /// <summary>
    /// Waits until the swarm reports that the command has started, which is later than its start. A signal that reaches the command is
    /// the command's to handle, so only one that does not reach it interrupts this wait.
    /// </summary>
    public bool WaitForStart(Func<bool> hasStarted, SignalProxy signals)
    {
        Release();
        var isOver = IsCaught;
        while (!isOver)
        {
            isOver = Convergence.Wait(_context, () => signals.HasMissedEnding || hasStarted(), isEager: true);
        }

        return !IsCaught && !signals.HasMissedEnding;
    }

    /// <summary>Catches only Ctrl+C during waits from now on, because the next step blocks or passes signals to the command.</summary>
    public void Release() => _registrations.ForEach(registration => registration.Dispose());

    public void Dispose()
    {
        Release();
        _caught.Dispose();
    }

    private void Catch(PosixSignalContext signal)
    {
        signal.Cancel = true;
        _caught.Cancel();
    }
}
