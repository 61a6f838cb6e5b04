using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using SwarmNet.Engine.Containers;

namespace SwarmNet.DockerEngine;

/// <summary>
/// A container's log as the engine sends it: frames of a header (which stream, three zeros, the length in big-endian order) and bytes, or bytes alone where it has a terminal.
/// </summary>
internal static class LogStream
{
    private const int HeaderBytes = 8;
    private const byte StandardError = 2;

    public static async IAsyncEnumerable<ContainerLogEntry> ReadAsync(Stream stream, bool hasFrames, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (output, error) = (new LogLines(isError: false), new LogLines(isError: true));
        var (buffer, header) = (new byte[32 * 1024], new byte[HeaderBytes]);
        var (target, left) = (output, hasFrames ? 0L : long.MaxValue);
        while (true)
        {
            if (left == 0)
            {
                if (await stream.ReadAtLeastAsync(header, HeaderBytes, throwOnEndOfStream: false, cancellationToken) < HeaderBytes)
                {
                    break;
                }

                (target, left) = (header[0] == StandardError ? error : output, BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(4)));
                continue;
            }

            var read = await stream.ReadAsync(buffer.AsMemory(0, (int)Math.Min(buffer.Length, left)), cancellationToken);
            if (read == 0)
            {
                break;
            }

            left -= read;
            foreach (var line in target.Add(buffer.AsMemory(0, read)))
            {
                yield return line;
            }
        }

        foreach (var line in output.Finish().Concat(error.Finish()))
        {
            yield return line;
        }
    }
}
