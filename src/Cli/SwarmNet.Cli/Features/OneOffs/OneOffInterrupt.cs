using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;

namespace SwarmNet.Cli.Features.OneOffs;

/// <summary>Catches Ctrl+C while a job is created and between the waits for it, where it would end the program and leave the job.</summary>
internal sealed class OneOffInterrupt : IDisposable
{
    private readonly CancellationTokenSource _caught = new();
    private readonly CliContext _context;
    private readonly IDisposable _registration;

    public OneOffInterrupt(CliContext context)
    {
        _context = context;
        _registration = context.CatchInterrupt(_caught);
    }

    public bool IsCaught => _caught.IsCancellationRequested;

    /// <summary>Repeats a check until it returns true. False if the user has interrupted, also before this wait.</summary>
    public bool Wait(Func<bool> check, bool isEager) => !IsCaught && Convergence.Wait(_context, check, isEager) && !IsCaught;

    /// <summary>Catches Ctrl+C only during waits from now on, because the next step blocks or passes the signal to the command.</summary>
    public void Release() => _registration.Dispose();

    public void Dispose()
    {
        Release();
        _caught.Dispose();
    }
}
