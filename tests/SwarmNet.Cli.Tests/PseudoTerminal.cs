using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Tests;

/// <summary>A program on a terminal (pty(7)) of its own, whose keyboard and screen are the test's. What takes longer than two minutes is ended by force.</summary>
internal sealed partial class PseudoTerminal : IDisposable
{
    private readonly FileDescriptor _descriptor = new FileDescriptor(posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC)).OrThrow("posix_openpt");
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));
    private readonly FileStream _stream;
    private readonly StringBuilder _screen = new();
    private NamespacedProcess? _program;

    private PseudoTerminal() => _stream = new FileStream(new SafeFileHandle(_descriptor.Number, ownsHandle: false), FileAccess.ReadWrite, bufferSize: 0);

    /// <summary>All that the program has shown, and what the terminal has shown of the typing.</summary>
    public string Screen => _screen.ToString();

    /// <summary>Whether the terminal shows what is typed now.</summary>
    public unsafe bool ShowsTyping
    {
        get
        {
            termios settings;
            Assert.That(tcgetattr(_descriptor.Number, &settings), Is.Zero);
            return (settings.c_lflag & ECHO) != 0;
        }
    }

    public static async Task<PseudoTerminal> StartAsync(params string[] command)
    {
        var terminal = new PseudoTerminal();
        using var side = terminal.OpenProgramSide();
        // Only the terminal that rules a session turns Ctrl-C into a signal.
        terminal._program = await NamespacedProcess.StartAsync(new NamespacedProcessOptions
        {
            FileName = "setsid",
            Arguments = ["--ctty", .. command],
            StandardInput = side,
            StandardOutput = side,
            StandardError = side,
        });
        terminal._deadline.Token.Register(() => terminal._program.SendSignal(SIGKILL));
        return terminal;
    }

    public void Type(string keys) => _stream.Write(Encoding.UTF8.GetBytes(keys));

    /// <summary>Reads until the screen shows a text; fails when the program ends before.</summary>
    public void WaitFor(string text)
    {
        while (!Screen.Contains(text, StringComparison.Ordinal))
        {
            Assert.That(Read(), Is.True, () => $"ended without \"{text}\": {Screen}");
        }
    }

    /// <summary>Forgets what was read so far, types, and reads until a text is shown.</summary>
    public void Type(string keys, string until)
    {
        _screen.Clear();
        Type(keys);
        WaitFor(until);
    }

    /// <summary>Reads until the program has ended.</summary>
    public async Task<ProcessExit> WaitForExitAsync()
    {
        while (Read())
        {
        }

        return await _program!.WaitForExitAsync();
    }

    public void Dispose()
    {
        _deadline.Dispose();
        _program?.SendSignal(SIGKILL);
        _program?.Dispose();
        _stream.Dispose();
        _descriptor.Dispose();
    }

    private unsafe FileDescriptor OpenProgramSide()
    {
        var name = stackalloc byte[64];
        Assert.That(unlockpt(_descriptor), Is.Zero);
        Assert.That(ptsname_r(_descriptor, name, 64), Is.Zero);
        return FileDescriptor.Open(Marshal.PtrToStringUTF8((nint)name)!, O_RDWR | O_NOCTTY);
    }

    private bool Read()
    {
        Span<byte> buffer = stackalloc byte[1024];
        try
        {
            var count = _stream.Read(buffer);
            _screen.Append(Encoding.UTF8.GetString(buffer[..count]));
            return count > 0;
        }
        catch (IOException)
        {
            return false; // EIO: nobody has the other side open any more
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int posix_openpt(int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int unlockpt(SafeHandle fd);

    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial int ptsname_r(SafeHandle fd, byte* buf, nuint buflen);
}
