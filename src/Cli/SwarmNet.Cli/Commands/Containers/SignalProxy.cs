using System.Runtime.InteropServices;
using SwarmNet.Cli.Client;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Commands;

/// <summary>Signals that come to this program go to a container's first process instead, until this is disposed (<c>--sig-proxy</c>).</summary>
internal sealed class SignalProxy : IDisposable
{
    private static readonly (int Number, string Name)[] s_signals =
    [
        (SIGHUP, "HUP"), (SIGINT, "INT"), (SIGQUIT, "QUIT"), (SIGUSR1, "USR1"), (SIGUSR2, "USR2"), (SIGALRM, "ALRM"), (SIGTERM, "TERM"), (SIGCONT, "CONT"), (SIGTSTP, "TSTP"),
    ];

    private readonly PosixSignalRegistration[] _registrations;

    public SignalProxy(EngineClient client, string container) => _registrations =
    [
        .. s_signals.Select(signal => PosixSignalRegistration.Create((PosixSignal)signal.Number, received =>
        {
            received.Cancel = true;
            try
            {
                client.Post($"/containers/{Query.Escape(container)}/kill?signal={signal.Name}");
            }
            catch (Exception error) when (error is EngineException or EngineUnreachableException)
            {
                // It has ended, or not begun.
            }
        })),
    ];

    public void Dispose() => Array.ForEach(_registrations, registration => registration.Dispose());
}
