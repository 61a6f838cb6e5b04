namespace SwarmNet.Cli.Systems;

/// <summary>The standard streams, and the terminal on standard input.</summary>
internal abstract class Terminal
{
    public static Terminal Current { get; } = OperatingSystem.IsWindows() ? new WindowsTerminal() : new UnixTerminal();

    /// <summary>Zero when there is no terminal.</summary>
    public abstract (int Columns, int Rows) Size { get; }

    /// <summary>Makes the terminal understand UTF-8 and escape sequences. Returns what undoes that, or null.</summary>
    public virtual Action? PrepareOutput() => null;

    /// <summary>Turns off the echo, or all processing of keys. Returns what undoes that; null without a terminal.</summary>
    public abstract Action? ChangeInput(bool raw);

    /// <summary>Whether the program was started without this standard descriptor.</summary>
    public virtual bool WasClosed(int descriptor) => false;

    /// <summary>The terminal's input in UTF-8, with no editing beyond what its mode does.</summary>
    public abstract Stream OpenInput();

    /// <summary>What is typed within the time; null when the terminal is gone. No read stays behind.</summary>
    public abstract string? ReadKeys(int milliseconds);

    /// <summary>Writes to descriptor 1 or 2, and returns how many bytes that took.</summary>
    /// <exception cref="OutputException">The write failed.</exception>
    public abstract int Write(int descriptor, ReadOnlySpan<byte> bytes);
}
