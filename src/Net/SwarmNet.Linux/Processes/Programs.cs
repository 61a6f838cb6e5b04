using System.ComponentModel;
using System.Diagnostics;

namespace SwarmNet.Linux;

/// <summary>
/// Finds and starts other programs on any system. .NET prefers the working directory to PATH, and would run a checkout's <c>./git</c>, so
/// the build refuses its own call elsewhere.
/// </summary>
internal static class Programs
{
    private const string DefaultPath = "/usr/sbin:/usr/bin:/sbin:/bin";
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    // ENOENT, and ERROR_FILE_NOT_FOUND on Windows
    private const int NotFound = 2;

    /// <summary>The full path of a program on PATH; null if there is none.</summary>
    public static string? Find(string name) => Find(name, Environment.GetEnvironmentVariable("PATH") ?? DefaultPath);

    /// <summary>
    /// Searches a list of folders like PATH. Empty and relative entries lead into the working directory, and are skipped.
    /// </summary>
    public static string? Find(string name, string folders)
    {
        var file = OperatingSystem.IsWindows() && !Path.HasExtension(name) ? name + ".exe" : name;
        return folders.Split(Path.PathSeparator).Select(folder => folder.Trim('"')).Where(Path.IsPathFullyQualified)
            .Select(folder => Path.Combine(folder, file)).FirstOrDefault(IsExecutable);
    }

    /// <summary>Starts a program by its path, or by its name.</summary>
    /// <exception cref="Win32Exception">It is not installed, or cannot be started.</exception>
    public static Process Start(ProcessStartInfo start)
    {
        var name = start.FileName;
        start.FileName = Locate(name) ?? throw new Win32Exception(NotFound, $"The program {name} is not on PATH: install it.");
        try
        {
            return Process.Start(start)!;
        }
        finally
        {
            start.FileName = name;
        }
    }

    /// <summary>The file that <see cref="Start"/> would run; null if there is none.</summary>
    public static string? Locate(string name)
    {
        var isPath = Path.GetFileName(name) != name;
        return isPath ? Path.GetFullPath(name) : Find(name) ?? FindBesideThisProgram(name);
    }

    /// <summary>A helper may be installed beside a client whose folder is not on PATH.</summary>
    private static string? FindBesideThisProgram(string name)
    {
        var folder = Path.GetDirectoryName(Environment.ProcessPath) ?? "";
        return Find(name, folder) is { } found && folder != Environment.CurrentDirectory ? found : null;
    }

    private static bool IsExecutable(string path)
    {
        try
        {
            return File.Exists(path) && (OperatingSystem.IsWindows() || (File.GetUnixFileMode(path) & Executable) != 0);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // It is a link that leads nowhere.
            return false;
        }
    }
}
