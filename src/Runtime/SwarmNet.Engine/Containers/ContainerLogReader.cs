namespace SwarmNet.Engine.Containers;

/// <summary>Reads a log from its oldest line on, while it grows and its oldest files are taken away.</summary>
internal sealed class ContainerLogReader : IDisposable
{
    private readonly ContainerLog _log;
    private readonly Lock _opening = new();
    private readonly Dictionary<int, Stream> _held = [];
    private ContainerLog.LogTruncation? _truncation;
    private int _number;
    private long _offset;
    private Stream? _file;
    private byte[] _buffer = new byte[16 << 10];
    private int _start;
    private int _count;

    /// <summary>Reads from the given place on, or from what has become the oldest line since.</summary>
    public ContainerLogReader(ContainerLog log, int number = 1, long offset = 0)
    {
        (_log, _truncation) = (log, log.Truncation);
        _number = Math.Max(number, log.End().Number - log.Files + 1);

        // An offset beyond the end is from before a truncation.
        _offset = _number == number && !(log.End() is var end && end.Number == number && end.Length < offset) ? offset : 0;
        Skipped = number > 1 || offset > 0 ? _number - number : 0;
        log.Follow(this);
    }

    /// <summary>Where the next line is.</summary>
    public (int Number, long Offset) Position => (_number, _offset - _count);

    /// <summary>Files that were taken away before they were read.</summary>
    public int Skipped { get; private set; }

    public bool TryRead(out ContainerLogEntry entry)
    {
        while (true)
        {
            var line = _buffer.AsSpan(_start, _count);
            if (line.IndexOf((byte)'\n') is var end and >= 0)
            {
                (_start, _count) = (_start + end + 1, _count - end - 1);
                if (JsonLogLine.TryParse(line[..end], out entry))
                {
                    return true;
                }

                continue;
            }

            if (!Fill())
            {
                entry = default;
                return false;
            }
        }
    }

    public void Dispose()
    {
        _log.Unfollow(this);
        _file?.Dispose();
        _held.Values.ToList().ForEach(file => file.Dispose());
    }

    /// <summary>Opens the files that are left to read, because the container is about to be removed. Any thread may call this.</summary>
    internal void HoldFiles(int last)
    {
        lock (_opening)
        {
            for (var number = Math.Max(_number, last - _log.Files + 1); number <= last; number++)
            {
                try
                {
                    _held[number] = _held.GetValueOrDefault(number) ?? _log.Numbered.Open(number, 0);
                }
                catch (IOException)
                {
                    // The reader meets the same failure when it gets there.
                }
            }
        }
    }

    // More bytes of this file up to where the writer stands, or the next file.
    private bool Fill()
    {
        var (number, length) = _log.End();
        if (_log.Truncation is { } cut && !ReferenceEquals(cut, _truncation))
        {
            _truncation = cut;
            if (cut.Number == _number && cut.Length < _offset)
            {
                _file?.Dispose();
                (_file, _offset, _count) = (null, cut.Length, 0);
            }
        }

        if (_file is null && !TryOpen(number))
        {
            return false;
        }

        if (_start > 0)
        {
            _buffer.AsSpan(_start, _count).CopyTo(_buffer);
            _start = 0;
        }

        if (_count == _buffer.Length)
        {
            Array.Resize(ref _buffer, 2 * _buffer.Length);
        }

        var room = _buffer.Length - _count;
        var readable = _number == number ? (int)Math.Min(room, length - _offset) : room;
        var read = readable > 0 ? LogFiles.Read(_file!, _buffer.AsSpan(_count, readable)) : 0;
        _count += read;
        _offset += read;
        if (read > 0)
        {
            return true;
        }

        if (_number >= number)
        {
            return false;
        }

        _file!.Dispose();
        (_file, _offset, _count) = (null, 0, 0);
        _number++;
        return TryOpen(number);
    }

    private bool TryOpen(int last)
    {
        // Files that rotation has taken meanwhile are skipped.
        for (; _number <= last; _number++)
        {
            try
            {
                lock (_opening)
                {
                    _file = _held.Remove(_number, out var held) ? LogFiles.Skip(held, _offset) : _log.Numbered.Open(_number, _offset);
                }

                return true;
            }
            catch (FileNotFoundException) when (_number < last)
            {
                (Skipped, _offset) = (Skipped + 1, 0);
            }
            catch (FileNotFoundException)
            {
                return false;
            }
        }

        return false;
    }
}
