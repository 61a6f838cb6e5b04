using SwarmNet.Linux;

namespace SwarmNet.Features.Volumes.Copying;

/// <summary>A folder could not be read or copied. Code decides by <see cref="Fault"/>, and the message is for people.</summary>
internal sealed class CopyException(string message, CopyFault fault = CopyFault.Other) : ApiException((int)fault, message)
{
    public CopyFault Fault { get; } = fault;

    public static bool IsOfFullDisk(Exception failure) => failure is IOException { HResult: (int)Errno.ENOSPC or (int)Errno.EDQUOT };

    /// <summary>The failure that another node has reported.</summary>
    public static CopyException OfNode(int status, string message) =>
        new(message, Enum.IsDefined((CopyFault)status) ? (CopyFault)status : CopyFault.Other);
}
