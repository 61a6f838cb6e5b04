namespace SwarmNet.Grammar;

/// <summary>What an option of a <see cref="VolumeSpec"/> sets.</summary>
public enum VolumeOption
{
    /// <summary>Docker has no such option.</summary>
    Unknown,

    /// <summary><c>ro</c>.</summary>
    ReadOnly,

    /// <summary><c>rw</c>.</summary>
    ReadWrite,

    /// <summary><c>nocopy</c>: a new volume is not filled from the image.</summary>
    NoCopy,

    /// <summary><c>cached</c>, <c>delegated</c> or <c>consistent</c>, which have no effect on Linux.</summary>
    Consistency,

    /// <summary><c>z</c> or <c>Z</c>: the SELinux label.</summary>
    Relabel,

    /// <summary><c>private</c>, <c>shared</c> or <c>slave</c>, each also with a leading <c>r</c>.</summary>
    Propagation,
}
