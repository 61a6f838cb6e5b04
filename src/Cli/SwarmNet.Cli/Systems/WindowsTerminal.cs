using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;

namespace SwarmNet.Cli.Systems;

/// <summary>The Windows console, which acts as a terminal in its virtual terminal modes.</summary>
[SupportedOSPlatform("windows")]
internal sealed partial class WindowsTerminal : Terminal
{
    // consoleapi.h
    private const uint ProcessedInput = 0x1;
    private const uint LineInput = 0x2;
    private const uint EchoInput = 0x4;
    private const uint VirtualTerminalInput = 0x200;
    private const uint ProcessedOutput = 0x1;
    private const uint VirtualTerminalProcessing = 0x4;
    private const uint DisableNewLineAutoReturn = 0x8;

    // winerror.h
    private const int BrokenPipe = 109;
    private const int NoData = 232;
    private const int PipeNotConnected = 233;

    public override (int Columns, int Rows) Size =>
        Console.IsOutputRedirected && Console.IsErrorRedirected ? (0, 0) : (Console.WindowWidth, Console.WindowHeight);

    public override Action? PrepareOutput()
    {
        const uint Sequences = ProcessedOutput | VirtualTerminalProcessing;
        var undo = ChangeMode(1, on: Sequences) ?? ChangeMode(2, on: Sequences);
        var codePage = GetConsoleOutputCP();
        return undo is not null && SetConsoleOutputCP((uint)Encoding.UTF8.CodePage) != 0
            ? undo + (() => _ = SetConsoleOutputCP(codePage))
            : undo;
    }

    public override Action? ChangeInput(bool raw)
    {
        if (!raw)
        {
            return ChangeMode(0, off: EchoInput);
        }

        var undo = ChangeMode(0, on: VirtualTerminalInput, off: ProcessedInput | LineInput | EchoInput);
        return undo is null ? null : undo + ChangeMode(1, on: DisableNewLineAutoReturn);
    }

    /// <summary>With UTF-16 as its encoding, .NET reads characters from the console, and no code page is involved.</summary>
    public override Stream OpenInput()
    {
        Console.InputEncoding = Encoding.Unicode;
        return Encoding.CreateTranscodingStream(Console.OpenStandardInput(), Encoding.Unicode, Encoding.UTF8);
    }

    public override string? ReadKeys(int milliseconds)
    {
        _ = WaitForSingleObject(HandleOf(0), milliseconds);
        var keys = new StringBuilder();
        while (Console.KeyAvailable)
        {
            keys.Append(Console.ReadKey(intercept: true).KeyChar);
        }

        return keys.ToString();
    }

    public override int Write(int descriptor, ReadOnlySpan<byte> bytes)
    {
        if (WriteFile(HandleOf(descriptor), bytes, bytes.Length, out var written, overlapped: 0) != 0)
        {
            return written;
        }

        var error = Marshal.GetLastPInvokeError();
        throw new OutputException(descriptor, error, error is BrokenPipe or NoData or PipeNotConnected);
    }

    /// <summary>STD_INPUT_HANDLE is -10, and the other two follow it downward.</summary>
    private static nint HandleOf(int descriptor) => GetStdHandle(-10 - descriptor);

    private static Action? ChangeMode(int descriptor, uint on = 0, uint off = 0)
    {
        var console = HandleOf(descriptor);
        return GetConsoleMode(console, out var before) != 0 && SetConsoleMode(console, (before & ~off) | on) != 0
            ? () => _ = SetConsoleMode(console, before)
            : null;
    }

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial nint GetStdHandle(int number);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial int GetConsoleMode(nint console, out uint mode);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial int SetConsoleMode(nint console, uint mode);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial uint GetConsoleOutputCP();

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial int SetConsoleOutputCP(uint codePage);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial uint WaitForSingleObject(nint handle, int milliseconds);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial int WriteFile(nint file, ReadOnlySpan<byte> bytes, int count, out int written, nint overlapped);
}
