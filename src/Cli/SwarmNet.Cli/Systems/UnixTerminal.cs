using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace SwarmNet.Cli.Systems;

/// <summary>Linux and macOS, which differ only in some numbers. <c>struct termios</c> is treated as words of 32 bits.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed unsafe partial class UnixTerminal : Terminal
{
    private const int Interrupted = 4; // EINTR
    private const int BrokenPipe = 32; // EPIPE
    private const short Readable = 1; // POLLIN
    private const short Writable = 4; // POLLOUT
    private const int Now = 0; // TCSANOW
    private const uint Echo = 8; // ECHO
    private const int GetFlags = 1; // F_GETFD
    private const int StandardError = 2; // STDERR_FILENO
    private const int TermiosWords = 32;

    public override (int Columns, int Rows) Size
    {
        get
        {
            // ioctl is variadic. Apple's arm64 takes such an argument from the stack, where the ninth one goes.
            var size = stackalloc ushort[4];
            return Control(0, GetWindowSize, size, 0, 0, 0, 0, 0, size) == 0 ? (size[1], size[0]) : (0, 0);
        }
    }

    private static int WouldBlock => OperatingSystem.IsMacOS() ? 35 : 11; // EAGAIN

    private static uint EchoNewLine => OperatingSystem.IsMacOS() ? 0x10u : 0x40u; // ECHONL

    private static int LocalFlagsWord => OperatingSystem.IsMacOS() ? 6 : 3; // c_lflag

    private static nuint GetWindowSize => OperatingSystem.IsMacOS() ? 0x40087468u : 0x5413u; // TIOCGWINSZ

    public override Action? ChangeInput(bool raw)
    {
        var before = new uint[TermiosWords];
        if (GetAttributes(0, before) != 0)
        {
            return null;
        }

        uint[] settings = [.. before];
        if (raw)
        {
            MakeRaw(settings);
        }
        else
        {
            settings[LocalFlagsWord] = (settings[LocalFlagsWord] & ~Echo) | EchoNewLine;
        }

        _ = SetAttributes(0, Now, settings);
        return () => _ = SetAttributes(0, Now, before);
    }

    /// <summary>The runtime gives a free number to a file of its own, with <c>FD_CLOEXEC</c>, which no inherited one has.</summary>
    public override bool WasClosed(int descriptor) => descriptor <= StandardError && FileControl(descriptor, GetFlags) != 0;

    /// <summary>The console's own stream edits and shows lines by itself, whatever the terminal is set to.</summary>
    public override Stream OpenInput() => new FileStream(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read, bufferSize: 0);

    public override string? ReadKeys(int milliseconds)
    {
        if (!WaitFor(0, Readable, milliseconds))
        {
            return "";
        }

        Span<byte> bytes = stackalloc byte[256];
        return (int)Read(0, bytes, bytes.Length) is > 0 and var count ? Encoding.UTF8.GetString(bytes[..count]) : null;
    }

    public override int Write(int descriptor, ReadOnlySpan<byte> bytes)
    {
        if ((int)Write(descriptor, bytes, bytes.Length) is >= 0 and var written)
        {
            return written;
        }

        var error = Marshal.GetLastPInvokeError();
        if (error == WouldBlock)
        {
            // Whoever has the other end, or had this one, may have asked for writes that do not wait.
            WaitFor(descriptor, Writable, Timeout.Infinite);
        }
        else if (error != Interrupted)
        {
            throw new OutputException(descriptor, error, error == BrokenPipe);
        }

        return 0;
    }

    private static bool WaitFor(int descriptor, short events, int milliseconds)
    {
        var request = new PollRequest(descriptor, events, 0);
        return Poll(&request, 1, milliseconds) > 0;
    }

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(int descriptor, nuint request, void* value, nint a, nint b, nint c, nint d, nint e, void* again);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int FileControl(int descriptor, int command);

    [LibraryImport("libc", EntryPoint = "tcgetattr", SetLastError = true)]
    private static partial int GetAttributes(int descriptor, Span<uint> termios);

    [LibraryImport("libc", EntryPoint = "tcsetattr", SetLastError = true)]
    private static partial int SetAttributes(int descriptor, int moment, ReadOnlySpan<uint> termios);

    [LibraryImport("libc", EntryPoint = "cfmakeraw", SetLastError = true)]
    private static partial void MakeRaw(Span<uint> termios);

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static partial int Poll(PollRequest* requests, nuint count, int milliseconds);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    private static partial nint Read(int descriptor, Span<byte> bytes, nint count);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint Write(int descriptor, ReadOnlySpan<byte> bytes, nint count);

    private readonly record struct PollRequest(int Descriptor, short Events, short ReturnedEvents);
}
