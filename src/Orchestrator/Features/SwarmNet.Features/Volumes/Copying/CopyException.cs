namespace SwarmNet.Features.Volumes.Copying;

/// <summary>Why a copy failed. The values are the HTTP statuses by which nodes of every release report it.</summary>
internal enum CopyFault
{
    /// <summary>The copy is complete, but not equal to its source.</summary>
    Differs = 422,

    /// <summary>Only the message tells the cause.</summary>
    Other = 500,

    /// <summary>The disk is full, or nearly so.</summary>
    NoRoom = 507,
}

/// <summary>A folder could not be read or copied. Code decides by <see cref="Fault"/>, and the message is for people.</summary>
internal sealed class CopyException(string message, CopyFault fault = CopyFault.Other) : ApiException((int)fault, message)
{
    public CopyFault Fault { get; } = fault;

    /// <summary>The failure that another node has reported.</summary>
    public static CopyException OfNode(int status, string message) =>
        new(message, Enum.IsDefined((CopyFault)status) ? (CopyFault)status : CopyFault.Other);
}
