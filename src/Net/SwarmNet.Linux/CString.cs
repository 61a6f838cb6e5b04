using System.Runtime.InteropServices;
using System.Text;

namespace SwarmNet.Linux;

/// <summary>
/// A text as C takes it: in <see cref="PathEncoding"/> with a zero at its end, in native memory until this is disposed. Null becomes a
/// null pointer.
/// </summary>
[SupportedOSPlatform("linux")]
public readonly unsafe ref struct CString(string? text) : IDisposable
{
    private readonly byte* _pointer = text is null ? null : Allocate(text);

    /// <summary>Valid until <see cref="Dispose"/>.</summary>
    public static implicit operator byte*(CString text) => text._pointer;

    /// <summary>Frees the memory.</summary>
    public void Dispose() => NativeMemory.Free(_pointer);

    private static byte* Allocate(string text)
    {
        var size = Encoding.UTF8.GetByteCount(text);
        var bytes = (byte*)NativeMemory.Alloc((nuint)size + 1);
        bytes[PathEncoding.Encode(text, new Span<byte>(bytes, size))] = 0;
        return bytes;
    }
}
