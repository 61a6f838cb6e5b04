namespace SwarmNet.Linux;

public sealed partial class FileDescriptor
{
    /// <summary>An invalid handle, for a P/Invoke marshaller to fill.</summary>
    [Obsolete("Let the native call return an int, and pass it to FileDescriptor(int).")]
    public FileDescriptor()
        : this(-1)
    {
    }
}
