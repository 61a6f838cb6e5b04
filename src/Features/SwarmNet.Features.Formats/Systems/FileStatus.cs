namespace SwarmNet.Portable;

/// <summary>What is at a path, in the terms of Linux.</summary>
/// <param name="Mode">The type and the permissions, as in <c>st_mode</c> of stat(2).</param>
/// <param name="Size">In bytes.</param>
/// <param name="ModifiedSeconds">Since 1970.</param>
internal sealed record FileStatus(int Mode, long Size, long ModifiedSeconds)
{
    public const int TypeBits = 0xF000;
    public const int Folder = 0x4000;
    public const int Regular = 0x8000;

    /// <summary>The whole mode of a symbolic link.</summary>
    public const int Link = 0xA000 | 0b111_111_111;

    private const int CharacterDevice = 0x2000;
    private const int BlockDevice = 0x6000;

    public uint Uid { get; init; }

    public uint Gid { get; init; }

    public string? LinkTarget { get; init; }

    /// <summary>The time of the last change, in nanoseconds since 1970.</summary>
    public Int128 Changed { get; init; }

    public ushort Permissions => (ushort)(Mode & ~TypeBits);

    public bool IsFolder => (Mode & TypeBits) == Folder;

    public bool IsRegular => (Mode & TypeBits) == Regular;

    public bool IsLink => (Mode & TypeBits) == (Link & TypeBits);

    public bool IsDevice => (Mode & TypeBits) is CharacterDevice or BlockDevice;
}
