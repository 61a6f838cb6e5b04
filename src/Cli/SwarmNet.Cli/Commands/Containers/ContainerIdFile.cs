using System.Text;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands;

/// <summary>The file of <c>--cidfile</c>: made before the container, so that there is none without it, and gone again when there is no container.</summary>
internal sealed class ContainerIdFile : IDisposable
{
    private readonly FileStream _file;

    private ContainerIdFile(FileStream file) => _file = file;

    /// <summary>Null when no file is asked for.</summary>
    public static ContainerIdFile? Open(string path)
    {
        if (path.Length == 0)
        {
            return null;
        }

        try
        {
            return new ContainerIdFile(new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.Read, bufferSize: 0));
        }
        catch (IOException) when (File.Exists(path))
        {
            throw new CliException($"container ID file found, make sure the other container isn't running or delete {path}");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliException($"failed to create the container ID file: {error.Message}");
        }
    }

    public void Write(string id) => _file.Write(Encoding.ASCII.GetBytes(id));

    public void Dispose()
    {
        var isEmpty = _file.Length == 0;
        _file.Dispose();
        if (isEmpty)
        {
            File.Delete(_file.Name);
        }
    }
}
