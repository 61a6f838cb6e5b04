using System.Net;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Node;

/// <summary>Adapts the user's transport to the node's thread, and turns what it throws into lost packets and failed exchanges.</summary>
internal sealed class CustomTransport(IGossipTransport transport, CancellationToken stopping) : IPacketChannel, IStreamChannel
{
    private Task<(ReadOnlyMemory<byte> Packet, IPEndPoint Source)>? _receiving;

    public void Send(MemberAddress target, ReadOnlySpan<byte> packet)
    {
        try
        {
            transport.Send(target.ToEndPoint(), packet);
            GossipTelemetry.Sent("udp", packet.Length);
        }
        catch (Exception)
        {
            GossipTelemetry.Dropped("Unsendable");
        }
    }

    public ReadOnlySpan<byte> Receive(TimeSpan wait, out MemberAddress source)
    {
        source = default;
        try
        {
            _receiving ??= transport.ReceiveAsync(stopping).AsTask();
            if (Task.WaitAny([_receiving], (int)Math.Ceiling(Math.Clamp(wait.TotalMilliseconds, 0, 60_000)), stopping) < 0)
            {
                return default;
            }

            var (packet, from) = _receiving.GetAwaiter().GetResult();
            (_receiving, source) = (null, MemberAddress.From(from));
            GossipTelemetry.Received("udp", packet.Length);

            // As a UDP socket would cut it.
            return packet.Span[..Math.Min(packet.Length, PacketCodec.MaxBytes)];
        }
        catch (Exception) when (stopping.IsCancellationRequested)
        {
            return default;
        }
    }

    public async ValueTask<Stream> ConnectAsync(IPEndPoint target, CancellationToken cancellationToken)
    {
        try
        {
            return await transport.ConnectAsync(target, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            throw new IOException(error.Message, error);
        }
    }

    public async ValueTask<(Stream Stream, IPEndPoint Source)> AcceptAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await transport.AcceptAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            throw new IOException(error.Message, error);
        }
    }

    public void Dispose()
    {
        // The transport is the user's, and the node's token ends the waits.
    }
}
