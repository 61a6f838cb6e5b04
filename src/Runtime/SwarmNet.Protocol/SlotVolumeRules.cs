namespace SwarmNet.Protocol;

/// <summary>What nodes and managers agree on about the anonymous volumes of a slot.</summary>
internal static class SlotVolumeRules
{
    /// <summary>Most anonymous volumes that one task can keep for its slot.</summary>
    public const int MaxPerTask = 100;

    public const int MaxPathLength = 1024;

    /// <summary>Whether the task mounts an anonymous volume that it, or an earlier task of its slot, has written to.</summary>
    public static bool HasSlotVolumes(this Task task) => task.SlotVolumes is { Volumes.Count: > 0 };

    /// <summary>Whether a mount makes an anonymous volume in the daemon's own folder.</summary>
    public static bool IsAnonymous(Mount mount) => mount is { Type: Mount.Types.MountType.Volume, Source: "" }
        && (mount.VolumeOptions?.DriverConfig is not { } driver
            || (driver.Name is "" or "local" && driver.Options.Keys.All(key => key == "size")));

    public static bool IsName(string name) => name.Length == 64 && name.All(char.IsAsciiHexDigitLower);

    public static bool IsValid(SlotVolume volume) => IsName(volume.Name) && volume.Path is ['/', _, ..] and { Length: <= MaxPathLength }
        && volume is { CopiedImage.Length: <= MaxPathLength, CopiedImageId.Length: <= MaxPathLength };
}
