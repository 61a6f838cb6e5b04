namespace SwarmNet.Features.Volumes;

/// <summary>A node's volumes, as <see cref="VolumeOrders"/> needs them. Each change is durable when it returns.</summary>
internal interface IVolumeDisk
{
    bool Has(string volume);

    VolumeStamp? StampOf(string volume);

    /// <summary>The names of the standby copies that have this stamp's name and identity, newest first.</summary>
    List<string> StandbysOf(VolumeStamp stamp);

    /// <summary>A digest that changes with any file of the volume.</summary>
    string FingerprintOf(string volume);

    /// <summary>Whether a container has the volume mounted.</summary>
    bool IsMounted(string volume);

    /// <summary>Whether a standalone container refers to the volume, even a stopped one.</summary>
    bool IsReferenced(string volume);

    /// <summary>Runs a change while no container can begin to use the volume.</summary>
    void Locked(string volume, Action change);

    void Write(string volume, VolumeStamp stamp);

    /// <summary>Renames a volume. One that has the name already is set aside.</summary>
    void Rename(string volume, string name);

    void SetAside(string volume);

    /// <summary>Gives a volume a new name that begins with <paramref name="name"/>, and that only a prune with an age deletes.</summary>
    void Retire(string volume, string name);

    void Remove(string volume);
}
