using SwarmNet.Ca;
using SwarmNet.Linux;

namespace SwarmNet.Manager.AtRest;

/// <summary>What a manager keeps in a node's state folder: its identity, keys, certificates and Raft log.</summary>
public static class ManagerFolder
{
    /// <summary>Whether the folder holds a manager's state.</summary>
    public static bool Exists(string stateDirectory) => StoredPath.IsFile(ManagerIdentity.PathIn(stateDirectory));

    /// <summary>Whether the folder holds a manager's keys, which are the first of its files to be written and the last to go.</summary>
    public static bool HasKeys(string stateDirectory) => StoredPath.IsFile(KeyFile.PathIn(stateDirectory));

    /// <summary>
    /// What the internal key in the folder's certificates is sealed with; null = it is in the clear, as on a node that is no manager. Throws
    /// <see cref="ManagerLockedException"/> when the unlock key is missing or wrong, <see cref="InvalidDataException"/> for a file that cannot be used.
    /// </summary>
    public static byte[]? CertificateKey(string stateDirectory, UnlockKey? unlockKey) =>
        HasKeys(stateDirectory) ? KeyFile.Load(stateDirectory, unlockKey).CertificateKey : null;

    /// <summary>Removes what a manager keeps, on a node that is one no more and stays in the swarm. Throws <see cref="IOException"/>: call it again then.</summary>
    public static void Forget(string stateDirectory, NodeSecurity security)
    {
        ArgumentNullException.ThrowIfNull(security);

        // A worker starts without an unlock key, so its internal key is in the clear; the keys go last, as everything else needs them.
        security.Seal(null);
        File.Delete(ManagerIdentity.PathIn(stateDirectory));
        RemoveLog(stateDirectory);
        DurableFile.Delete(KeyFile.PathIn(stateDirectory));
    }

    /// <summary>Renames the log of a stopped manager, if it has one. Opened again, that joins as another member, with a new log.</summary>
    /// <param name="stateDirectory">The node's state folder.</param>
    /// <param name="problem">One word for the new name.</param>
    /// <param name="now">For the new name.</param>
    public static void SetLogAside(string stateDirectory, string problem, DateTimeOffset now)
    {
        var raft = LogPath(stateDirectory);
        if (StoredPath.IsFolder(raft))
        {
            Directory.Move(raft, FormattableString.Invariant($"{raft}.{problem}-{now:yyyyMMddHHmmssfff}"));
        }
    }

    internal static bool HasLog(string stateDirectory)
    {
        var snapshots = Path.Combine(LogPath(stateDirectory), "snapshots");
        return StoredPath.IsFolder(snapshots) && Directory.EnumerateFiles(snapshots).Any();
    }

    private static void RemoveLog(string stateDirectory)
    {
        var raft = LogPath(stateDirectory);
        if (StoredPath.IsFolder(raft))
        {
            Directory.Delete(raft, recursive: true);
        }
    }

    internal static void RemoveState(string stateDirectory)
    {
        RemoveLog(stateDirectory);
        new CertificateStore(stateDirectory).Delete();
        File.Delete(ManagerIdentity.PathIn(stateDirectory));
        File.Delete(KeyFile.PathIn(stateDirectory));
    }

    internal static string LogPath(string stateDirectory) => Path.Combine(stateDirectory, "raft");
}
