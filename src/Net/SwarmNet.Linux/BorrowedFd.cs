using System.Runtime.InteropServices;

namespace SwarmNet.Linux;

/// <summary>
/// The number of an open descriptor for calls that take an int. Until this is disposed nobody closes the descriptor, so that the number cannot come to mean
/// another file in the middle of a call. Throws <see cref="ObjectDisposedException"/> when it is closed already.
/// </summary>
[SupportedOSPlatform("linux")]
public readonly ref struct BorrowedFd : IDisposable
{
    private readonly SafeHandle _owner;

    /// <summary>Borrows the descriptor of <paramref name="owner"/>.</summary>
    public BorrowedFd(SafeHandle owner)
    {
        bool added = false;
        owner.DangerousAddRef(ref added);
        _owner = owner;
    }

    /// <summary>Valid until <see cref="Dispose"/>.</summary>
    public static implicit operator int(BorrowedFd fd) => (int)fd._owner.DangerousGetHandle();

    /// <summary>Gives it back. The error number of the call that it was borrowed for can still be read afterwards.</summary>
    public void Dispose()
    {
        int errno = Marshal.GetLastPInvokeError();
        _owner.DangerousRelease(); // closes, when the owner was disposed meanwhile
        Marshal.SetLastPInvokeError(errno);
    }
}
