using System.Text;
using Microsoft.Extensions.Logging;
using SwarmNet.Linux;

namespace SwarmNet.Daemon;

/// <summary>The identity of this host's engine, made at the first start and kept.</summary>
internal static class EngineId
{
    private const string FileName = "engine-id";

    public static bool Exists(string stateFolder) => StoredPath.IsFile(Path.Combine(stateFolder, FileName));

    public static string LoadOrCreate(string stateFolder, ILogger logger)
    {
        var path = Path.Combine(stateFolder, FileName);
        if (DurableFile.Read(path, static text => Guid.Parse(Encoding.UTF8.GetString(text)).ToString(), logger, "This engine gets another id.") is { } known)
        {
            return known;
        }

        var made = Guid.NewGuid().ToString();
        DurableFile.Replace(path, Encoding.ASCII.GetBytes(made), DurableFile.Public);
        return made;
    }
}
