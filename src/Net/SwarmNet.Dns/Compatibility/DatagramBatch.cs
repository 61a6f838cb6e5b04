using SwarmNet.Linux;

namespace SwarmNet.Dns;

internal sealed partial class DatagramBatch
{
    /// <summary>SwarmNet.Dns.Linux calls this overload up to build 749, and NuGet can restore those builds beside this package.</summary>
    public static void SendOne(FileDescriptor socket, ReadOnlySpan<byte> answer, ReadOnlySpan<byte> client) =>
        SendOne(socket, answer, client, source: []);
}
