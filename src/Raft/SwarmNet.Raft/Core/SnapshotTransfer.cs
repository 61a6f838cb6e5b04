namespace SwarmNet.Raft;

/// <summary>
/// The leader's side of one snapshot on its way to one member. The edge reads the pieces. If it reports each with <see cref="Sent"/>,
/// several travel at once. Otherwise the next one waits for the member's answer.
/// <para>
/// A piece that is late is not sent again, because it may only be slow. An empty piece follows it as a probe, and the answer to that says
/// whether anything is missing. Members of every release answer it. Invariant: <see cref="ReceivedBytes"/> ≤ the bytes sent.
/// </para>
/// </summary>
internal sealed class SnapshotTransfer(ulong index, ulong term, CatchUpWindow window)
{
    public const int MaxPieceBytes = 1 << 20;

    private const int MaxPiecesInFlight = 64;
    private const int FirstBackoffPieces = 8;
    private const int MaxBackoffPieces = 1 << 20;

    private readonly Inflights _pieces = new();
    private ulong _sentBytes;
    private bool _isLastSent;

    // The edge was asked for a piece, and has not reported it yet.
    private bool _isReading;

    // Since the last piece was asked for or acknowledged.
    private int _quietTicks;
    private bool _isProbeDue;
    private bool _isProbed;

    // After a loss, so many pieces travel one at a time, because a transport may reorder them. The number grows with each loss.
    private int _singlePieces;
    private int _backoffPieces = FirstBackoffPieces;

    public ulong Index => index;

    public ulong Term => term;

    /// <summary>What the member has acknowledged.</summary>
    public ulong ReceivedBytes { get; private set; }

    /// <summary>The size of the snapshot; 0 until the edge has reported it.</summary>
    public ulong TotalBytes { get; private set; }

    private bool HasRoom => _singlePieces > 0 ? _pieces.Count == 0 : _pieces.Count < MaxPiecesInFlight && _pieces.Bytes < window.Bytes;

    private int PieceBytes => _singlePieces > 0 ? Math.Min(window.Bytes, MaxPieceBytes) : window.MessageBytes;

    public void Tick(int timeoutTicks, bool isMemberActive)
    {
        _quietTicks = Math.Min(_quietTicks + 1, timeoutTicks);
        _isProbeDue |= _quietTicks == timeoutTicks && isMemberActive;
    }

    /// <summary>The piece to ask the edge for, if one is due. A probe has no bytes.</summary>
    public bool TryTakeNext(out ulong offset, out int bytes)
    {
        offset = _sentBytes;
        bytes = PieceBytes;
        bool isPieceDue = !_isReading && !_isLastSent && HasRoom;
        if (!isPieceDue && !_isProbeDue)
        {
            return false;
        }

        if (!isPieceDue && _pieces.Count > 0)
        {
            bytes = 0;
            _isProbed = true;
        }

        _isReading = true;
        _isProbeDue = false;
        _quietTicks = 0;
        return true;
    }

    /// <summary>Takes the edge's report of a piece. One that was asked for before a loss no longer counts.</summary>
    public void Sent(RaftSnapshotChunk piece, ulong totalBytes, long now)
    {
        if (piece.Index != index || piece.Offset != _sentBytes)
        {
            return;
        }

        TotalBytes = totalBytes;
        _isReading = false;
        _isLastSent = piece.IsLast;
        if (!piece.Data.IsEmpty)
        {
            _sentBytes += (ulong)piece.Data.Length;
            _pieces.Add(_sentBytes, piece.Data.Length, now);
        }
    }

    /// <summary>Takes the member's answer that it has <paramref name="offset"/> bytes. Returns whether that is more than before.</summary>
    public bool Acknowledge(ulong offset, long now)
    {
        if (offset > ReceivedBytes)
        {
            Advance(offset, now);
            return true;
        }

        bool hasStartedOver = offset < ReceivedBytes;
        bool hasProbeOvertaken = _isProbed && _pieces.Count > 0;
        if (hasStartedOver || hasProbeOvertaken)
        {
            GoBack(offset);
        }

        return false;
    }

    private void Advance(ulong offset, long now)
    {
        ReceivedBytes = offset;
        _pieces.FreeTo(offset, window, now);
        _singlePieces = Math.Max(_singlePieces - 1, 0);
        _quietTicks = 0;
        _isProbeDue = false;
        _isProbed = false;
        if (offset > _sentBytes)
        {
            ContinueAt(offset);
        }
    }

    private void GoBack(ulong offset)
    {
        ReceivedBytes = offset;
        _singlePieces = _backoffPieces;
        _backoffPieces = Math.Min(4 * _backoffPieces, MaxBackoffPieces);
        _isProbed = false;
        window.Reset();
        ContinueAt(offset);
    }

    private void ContinueAt(ulong offset)
    {
        _pieces.Clear();
        _sentBytes = offset;
        _isLastSent = false;
        _isReading = false;
    }
}
