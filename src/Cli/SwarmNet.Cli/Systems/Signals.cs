using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Systems;

/// <summary>The signals that differ between systems. .NET maps Windows' console events to SIGINT, SIGQUIT, SIGHUP and SIGTERM.</summary>
internal static partial class Signals
{
    private const int SigPipe = 13;
    private const int SigAlarm = 14;
    private const int ResizePollMs = 250;

    /// <summary>Those that end a program on every system.</summary>
    public static (PosixSignal Signal, string Name)[] Ending =>
        [(PosixSignal.SIGHUP, "HUP"), (PosixSignal.SIGINT, "INT"), (PosixSignal.SIGQUIT, "QUIT"), (PosixSignal.SIGTERM, "TERM")];

    /// <summary>Those by which somebody asks a program to stop. SIGHUP may only mean that a connection was lost.</summary>
    public static (PosixSignal Signal, string Name)[] Stopping => [(PosixSignal.SIGINT, "INT"), (PosixSignal.SIGTERM, "TERM")];

    /// <summary>Those that can be passed on to a container.</summary>
    public static (PosixSignal Signal, string Name)[] Forwarded => OperatingSystem.IsWindows() ? Ending :
    [
        .. Ending, (PosixSignal.SIGCONT, "CONT"), (PosixSignal.SIGTSTP, "TSTP"), ((PosixSignal)SigAlarm, "ALRM"),
        ((PosixSignal)(OperatingSystem.IsMacOS() ? 30 : 10), "USR1"), ((PosixSignal)(OperatingSystem.IsMacOS() ? 31 : 12), "USR2"),
    ];

    /// <summary>Reports each change of the terminal's size, until disposed. Windows has no signal for that.</summary>
    public static IDisposable OnResize(Action changed)
    {
        if (!OperatingSystem.IsWindows())
        {
            return PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => changed());
        }

        var last = Terminal.Current.Size;
        return new Timer(Compare, null, ResizePollMs, ResizePollMs);

        void Compare(object? state)
        {
            if (Terminal.Current.Size is var size && size != last)
            {
                last = size;
                changed();
            }
        }
    }

    /// <summary>Gives another program the terminal and the signals. It replaces this process, except on Windows.</summary>
    /// <returns>Its exit code.</returns>
    /// <exception cref="Win32Exception">It cannot be started.</exception>
    public static int HandOver(string path, string[] arguments, Dictionary<string, string> variables)
    {
        if (OperatingSystem.IsWindows())
        {
            variables.ToList().ForEach(variable => Environment.SetEnvironmentVariable(variable.Key, variable.Value));
            using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => signal.Cancel = true);
            using var child = Programs.Start(new ProcessStartInfo(path, arguments));
            child.WaitForExit();
            return child.ExitCode;
        }

        foreach (var (name, value) in variables)
        {
            _ = SetEnv(name, value, overwrite: 1);
        }

        // The runtime ignores SIGPIPE, which the program would inherit.
        _ = Signal(SigPipe, handler: 0);
        _ = ExecV(path, [path, .. arguments, null]);
        throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetEnv(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint Signal(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int ExecV(string path, [In] string?[] arguments);
}
