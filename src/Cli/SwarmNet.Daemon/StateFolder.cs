namespace SwarmNet.Daemon;

/// <summary>The folder of what must survive a reboot: for one daemon at a time, and closed to everybody else.</summary>
internal static class StateFolder
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    // Five seconds. A killed daemon keeps the lock until the kernel has detached its BPF programs, although it already shows as ended.
    private const int LockTries = 100;
    private const int LockPauseMilliseconds = 50;

    /// <summary>
    /// Makes it where it is missing and takes it for this process, until the result is disposed or the process ends in whatever way. Throws <see cref="IOException"/>
    /// when another has it, and <see cref="InvalidDataException"/>, before anything is changed, when it has a newer format.
    /// </summary>
    public static IDisposable Open(string folder)
    {
        StateFormat.Check(folder);
        var held = Lock(folder);
        try
        {
            // Again: another daemon may have had the folder until a moment ago.
            if (!StateFormat.Check(folder))
            {
                StateFormat.Mark(folder);
            }

            return held;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    private static FileStream Lock(string folder)
    {
        // Volumes may hold programs that run with their owner's rights: nobody else of this host gets near them (CVE-2021-41091). Also where the folder is older.
        Directory.CreateDirectory(folder, OwnerOnly);
        File.SetUnixFileMode(folder, OwnerOnly);
        for (var tries = 1; ; tries++)
        {
            try
            {
                return new FileStream(Path.Combine(folder, "lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException e) when (e is not DirectoryNotFoundException)
            {
                if (tries == LockTries)
                {
                    throw new IOException(
                        $"another daemon uses the state folder {folder}: "
                            + "stop it, or give this one a --data-root and an --exec-root of its own",
                        e);
                }

                Thread.Sleep(LockPauseMilliseconds);
            }
        }
    }
}
