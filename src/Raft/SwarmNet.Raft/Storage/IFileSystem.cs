namespace SwarmNet.Raft;

/// <summary>
/// What the log and the snapshots ask of a file system. Only what was synced survives a crash: of a file by <see cref="IFile.Flush"/>, of
/// creations, renames and removals by <see cref="SyncFolder"/>. The tests simulate one that crashes.
/// </summary>
internal interface IFileSystem
{
    /// <summary>Makes a folder that only its owner may enter, durably; nothing when it is there.</summary>
    void CreateFolder(string path);

    /// <summary>Makes creations, renames and removals in a folder durable.</summary>
    void SyncFolder(string path);

    /// <summary>The paths of the files in a folder whose names end so, in ordinal order; none when there is no such folder.</summary>
    string[] List(string folder, string suffix);

    /// <summary>A whole file.</summary>
    byte[] Read(string path);

    /// <summary>Opens a file for reading and seeking; it stays readable when it is removed or replaced.</summary>
    Stream OpenRead(string path);

    /// <summary>Makes a file that must not be there yet, for writing.</summary>
    IFile Create(string path);

    /// <summary>Opens a file for writing.</summary>
    IFile Open(string path);

    /// <summary>Renames a file; one that has the new name already is replaced.</summary>
    void Move(string path, string newPath);

    /// <summary>Removes a file, if it is there.</summary>
    void Delete(string path);
}
