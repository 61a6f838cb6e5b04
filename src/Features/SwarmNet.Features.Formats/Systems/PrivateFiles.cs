using SwarmNet.Linux;

namespace SwarmNet.Portable;

/// <summary>Creates what only its owner may read. On Windows, it inherits the access rules of its folder instead.</summary>
internal static class PrivateFiles
{
    public const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public static void CreateFolder(string path) => _ = OperatingSystem.IsWindows()
        ? Directory.CreateDirectory(path)
        : Directory.CreateDirectory(path, Mode | UnixFileMode.UserExecute);

    /// <summary>Opens a file for writing.</summary>
    public static FileStream Open(string path, FileMode how, UnixFileMode mode = Mode)
    {
        var options = new FileStreamOptions { Mode = how, Access = FileAccess.Write, Share = FileShare.ReadWrite };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = mode;
        }

        return new(path, options);
    }

    /// <summary>An unused name in the folder of a file, which fits however long that file's name is.</summary>
    public static string NameBeside(string path)
    {
        const int LongestStem = 60;
        var stem = Path.GetFileName(path).Length <= LongestStem ? path : Path.Join(Path.GetDirectoryName(path), "partial");
        return $"{stem}.{Path.GetRandomFileName()}.tmp";
    }

    /// <summary>Writes a file that appears whole or not at all.</summary>
    public static void Replace(string path, Action<Stream> write, UnixFileMode mode = Mode)
    {
        var aside = NameBeside(path);
        try
        {
            using (var output = Open(aside, FileMode.CreateNew, mode))
            {
                write(output);
                DiskSync.Flush(output);
            }

            LocalFiles.Current.Rename(aside, path);
        }
        catch (Exception error) when (error is FileNotFoundException || File.Exists(aside))
        {
            // The runtime's rename reports a source that it cannot look at as missing.
            File.Delete(aside);
            throw;
        }
    }
}
