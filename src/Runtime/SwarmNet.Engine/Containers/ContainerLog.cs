using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;
using OneOffLog = SwarmNet.Protocol.OneOffLog;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// A container's output. Its shim appends it to two raw files, which loses nothing while the daemon is away; this class moves new
/// lines, with their times, into numbered files of Docker's json-file format, frees the raw files' blocks behind it, and keeps a
/// bounded number of numbered files. Where it stands is stored after each move, so that a crash neither loses nor repeats a line.
/// No drain does more than the numbered files can keep, however much a container writes.
/// </summary>
internal sealed class ContainerLog : IDisposable
{
    private const int MaxLineBytes = 16 << 10;
    private const int PositionBytes = 36;
    private const long PunchBytes = 1 << 20;
    private const int MoveBytes = 64 << 10;
    private const int PageBytes = 4096;

    /// <summary>How far somebody who is attached may stay behind; the disk keeps it for him.</summary>
    private const long MaxBehindBytes = 4L << 30;

    private readonly Container _container;
    private readonly ContainerLogLimits _limits;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly RawStream[] _streams;
    private readonly SafeFileHandle _position;
    private readonly List<ContainerOutput> _outputs = [];
    private readonly List<ContainerLogReader> _readers = [];
    private TaskCompletionSource _grown = NewSignal();
    private TaskCompletionSource _written = NewSignal();
    private SafeFileHandle? _file;
    private int _number = 1;
    private long _length;
    private volatile LogTruncation? _truncation;
    private int _pending;
    private bool _isDisposed;
    private bool _hadGap;

    public ContainerLog(Container container, ContainerLogLimits limits, TimeProvider time)
    {
        (_container, _limits, _time) = (container, limits, time);
        Run = container.File.StartedAt is null ? 0 : 1;
        _streams = [new RawStream("stdout", Path.Combine(container.IoFolder, "stdout")), new RawStream("stderr", Path.Combine(container.IoFolder, "stderr"))];
        _position = File.OpenHandle(Path.Combine(container.LogFolder, "position"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        Numbered = new LogFiles(container.LogFolder);
        Restore();
        LinkDockerName();
        CompressFull();
    }

    /// <summary>A JSON object that is stored with each line as <c>attrs</c>; empty for none.</summary>
    public string Attributes { get; init; } = "";

    internal LogFiles Numbered { get; }

    /// <summary>The latest truncation by another program; a new object each time.</summary>
    internal LogTruncation? Truncation => _truncation;

    /// <summary>Files that are kept.</summary>
    internal int Files => _limits.Files;

    /// <summary>True once the container has ended and its last line is in the log.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>How often the container was started in this object's time, or once before it.</summary>
    public int Run { get; private set; }

    /// <summary>The container is started, and writes to new files.</summary>
    public void BeginRun()
    {
        lock (_gate)
        {
            foreach (var stream in _streams)
            {
                stream.BeginAgain();
            }

            Store();
            (IsComplete, Run) = (false, Run + 1);
        }
    }

    /// <summary>What the container writes to a stream from now on, or from its next start on when it does not run.</summary>
    /// <param name="isError">Whether the stream is standard error.</param>
    /// <param name="runsOnce">Whether the container is never started again, so that the stream of one that has run ends at once.</param>
    public ContainerOutput Follow(bool isError, bool runsOnce)
    {
        lock (_gate)
        {
            var raw = _streams[isError ? 1 : 0];
            var isOfThisRun = Run > 0 && (runsOnce || !IsComplete);
            var offset = isOfThisRun && File.Exists(raw.Path) ? new FileInfo(raw.Path).Length : 0;
            CollectGap(raw.Path, Run, null);
            var output = new ContainerOutput(this, raw.Path, isOfThisRun ? Run : Run + 1, offset);
            _outputs.Add(output);
            return output;
        }
    }

    /// <summary>Passes the shim's <see cref="Shim.ShimPump.GapMark"/> on to today's readers, and clears it for later ones.</summary>
    /// <param name="path">A raw file.</param>
    /// <param name="run">The start that has written it.</param>
    /// <param name="opened">A reader's handle of it, which outlasts the container's removal.</param>
    internal void CollectGap(string path, int run, SafeFileHandle? opened)
    {
        lock (_gate)
        {
            using var named = opened is null ? TryOpen(path) : null;
            if ((opened ?? named) is not { } file || File.GetUnixFileMode(file) is var mode && !mode.HasFlag(Shim.ShimPump.GapMark))
            {
                return;
            }

            foreach (var output in _outputs.Where(output => output.Path == path && output.Run == run))
            {
                output.HasGap = true;
            }

            _hadGap = true;
            File.SetUnixFileMode(file, mode & ~Shim.ShimPump.GapMark);
        }
    }

    internal static SafeFileHandle? TryOpen(string path)
    {
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    internal void Follow(ContainerLogReader reader)
    {
        lock (_gate)
        {
            _readers.Add(reader);
        }
    }

    internal void Unfollow(ContainerLogReader reader)
    {
        lock (_gate)
        {
            _readers.Remove(reader);
        }
    }

    internal void Unfollow(ContainerOutput output)
    {
        lock (_gate)
        {
            _outputs.Remove(output);
        }
    }

    /// <summary>Completes when there may be more to read; the run that is going on, and whether all of it is written.</summary>
    internal (Task Written, int Run, bool IsComplete) Writing(ContainerOutput reader)
    {
        lock (_gate)
        {
            if (reader.Run == Run && !IsComplete)
            {
                reader.Open();
            }

            return (_written.Task, Run, IsComplete || _isDisposed);
        }
    }

    /// <summary>New output is there: moves it soon, on the pool. Never blocks; many calls become one move.</summary>
    public void Notify()
    {
        TellWritten();
        if (Interlocked.Exchange(ref _pending, 1) == 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static log => log.TryDrain(isLast: false), this, preferLocal: false);
        }
    }

    /// <summary>As <see cref="Drain"/>; false when the disk refuses. Nothing is lost by that: the raw files keep it for the next time.</summary>
    public bool TryDrain(bool isLast)
    {
        try
        {
            Drain(isLast);
            return true;
        }
        catch (IOException)
        {
            Announce(isLast);
            return false;
        }
    }

    /// <summary>Moves what is there. The last call, after the container's end, takes a line without line feed, too.</summary>
    public void Drain(bool isLast)
    {
        // What is written from now on has a notification of its own: a container that never stops writing holds up nobody.
        Volatile.Write(ref _pending, 0);
        var lines = new ArrayBufferWriter<byte>();
        foreach (var stream in _streams)
        {
            long end;
            lock (_gate)
            {
                end = _isDisposed ? 0 : stream.Measure(KeptBytes);
            }

            while (TryMove(stream, end, isLast, lines))
            {
            }
        }

        Announce(isLast);
    }

    private void Announce(bool isLast)
    {
        TaskCompletionSource grown;
        lock (_gate)
        {
            if (isLast)
            {
                Complete();
            }

            (grown, _grown) = (_grown, NewSignal());
        }

        grown.TrySetResult();
        TellWritten();
    }

    /// <summary>A removal or the next start may now delete the raw files, so those who are attached get their handles first.</summary>
    private void Complete()
    {
        _outputs.FindAll(output => output.Run == Run && !IsComplete).ForEach(output => output.Open());
        IsComplete = true;
    }

    /// <summary>The lines, oldest first.</summary>
    /// <exception cref="IOException">The whole log of a one-off command was asked for, and lines are missing from it.</exception>
    public async IAsyncEnumerable<ContainerLogEntry> ReadAsync(ContainerLogQuery query, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var isDrained = TryDrain(isLast: false);
        var cursor = query.Tail is { } wanted ? BeforeLast(wanted, query) : new ContainerLogReader(this);
        try
        {
            if (query.Tail is { } tail)
            {
                var last = new Queue<ContainerLogEntry>();
                while (cursor.TryRead(out var entry))
                {
                    if (Matches(query, entry))
                    {
                        last.Enqueue(entry);
                        if (last.Count > tail)
                        {
                            last.Dequeue();
                        }
                    }
                }

                foreach (var entry in last)
                {
                    yield return entry;
                }
            }

            while (true)
            {
                var (grown, isComplete) = Signal();
                while (cursor.TryRead(out var entry))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    if (Matches(query, entry))
                    {
                        yield return entry;
                    }
                }

                if (!query.Follow || isComplete)
                {
                    if (IsOfOneOff && query is { Follow: false, Tail: null, Since: null } && Loss(isDrained) is { } loss)
                    {
                        throw new IOException($"Lines are missing from the log, because {loss}.");
                    }

                    yield break;
                }

                await grown.WaitAsync(cancellationToken);
            }
        }
        finally
        {
            cursor.Dispose();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _file?.Dispose();
            Numbered.Dispose();
            _position.Dispose();
            foreach (var stream in _streams)
            {
                stream.Handle?.Dispose();
            }

            Complete();
            _readers.ForEach(reader => reader.HoldFiles(_number));
            _grown.TrySetResult();
        }

        TellWritten();
    }

    private bool IsOfOneOff => _container.File.Config is { Owner.Length: > 0 } config && config.Spec.Labels.ContainsKey(OneOffLog.Label);

    /// <summary>Why the numbered files lack something that the container has written; null if they have it all.</summary>
    private string? Loss(bool isDrained)
    {
        lock (_gate)
        {
            if (_number > _limits.Files)
            {
                return "it has outgrown its files";
            }

            var opened = _streams.Where(stream => !_isDisposed && stream.Handle is not null).ToList();
            var hasGap = _hadGap || opened.Exists(stream => File.GetUnixFileMode(stream.Handle!).HasFlag(Shim.ShimPump.GapMark));
            var hasRest = IsComplete && opened.Exists(stream => stream.Offset < RandomAccess.GetLength(stream.Handle!));
            return hasGap || hasRest || !isDrained ? "the disk had no room for them" : null;
        }
    }

    // Raw bytes that push out all that was written before them: a line is never shorter in the numbered files.
    private long KeptBytes => (long)(_limits.Files * ((double)_limits.FileBytes + MoveBytes));

    /// <summary>A reader near the end that has so many matching lines ahead of it, or else one of the whole log. The line that it begins in is passed over as damaged.</summary>
    private ContainerLogReader BeforeLast(int lines, ContainerLogQuery query)
    {
        var (number, length) = End();
        for (long back = MoveBytes; back < length; back *= 8)
        {
            using var probe = new ContainerLogReader(this, number, length - back);
            var found = 0;
            while (found < lines && probe.TryRead(out var entry))
            {
                found += Matches(query, entry) ? 1 : 0;
            }

            if (found == lines)
            {
                return new ContainerLogReader(this, number, length - back);
            }
        }

        return new ContainerLogReader(this);
    }

    private void TellWritten()
    {
        TaskCompletionSource written;
        lock (_gate)
        {
            if (_outputs.Count == 0)
            {
                return;
            }

            (written, _written) = (_written, NewSignal());
        }

        written.TrySetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static bool Matches(ContainerLogQuery query, ContainerLogEntry entry) =>
        (entry.IsError ? query.Error : query.Output) && (query.Since is not { } since || entry.Time >= since);

    /// <summary>Completes when there are more lines to read; whether those before it are the last.</summary>
    internal (Task Grown, bool IsComplete) Signal()
    {
        lock (_gate)
        {
            return (_grown.Task, IsComplete);
        }
    }

    /// <summary>Only when the position is stored: until then the next daemon would write on in the file before.</summary>
    private void CompressFull()
    {
        if (_limits.IsCompressed)
        {
            Numbered.Compress(_number - _limits.Files + 1, _number);
        }
    }

    private bool TryMove(RawStream stream, long end, bool isLast, ArrayBufferWriter<byte> lines)
    {
        lock (_gate)
        {
            return !_isDisposed && stream.Offset < end && Move(stream, end, isLast, lines);
        }
    }

    /// <summary>The length without a last character that is cut off, which the log could only store as U+FFFD.</summary>
    private static int WholeCharacters(ReadOnlySpan<byte> part) =>
        System.Text.Rune.DecodeLastFromUtf8(part, out _, out var last) == OperationStatus.NeedMoreData ? part.Length - last : part.Length;

    /// <summary>Moves up to 64 KiB of whole lines that lie before <paramref name="end"/>; false when there was nothing to move.</summary>
    private bool Move(RawStream stream, long end, bool isLast, ArrayBufferWriter<byte> lines)
    {
        var buffer = new byte[Math.Min(MoveBytes, end - stream.Offset)];
        var rest = buffer.AsSpan(0, RandomAccess.Read(stream.Handle!, buffer, stream.Offset));
        var next = stream.Offset + rest.Length;
        isLast &= next >= end;
        var hole = stream.FindHole(rest, out var afterHole);
        if (hole >= 0)
        {
            // A hole ends the line before it; so do the zeros on the way to it.
            rest = rest[..hole].TrimEnd((byte)0);
            (next, isLast) = (Math.Min(afterHole ?? end, end), true);
        }

        var suffix = JsonLogLine.Suffix(stream.Name, _time.GetUtcNow(), Attributes);
        lines.ResetWrittenCount();

        // A full file is followed by an empty one.
        var room = _length < _limits.FileBytes ? _limits.FileBytes - _length : _limits.FileBytes;
        while (rest.Length > 0)
        {
            var length = rest.IndexOf((byte)'\n') + 1;
            if (length == 0 || length > MaxLineBytes)
            {
                length = rest.Length >= MaxLineBytes ? WholeCharacters(rest[..MaxLineBytes]) : isLast ? rest.Length : 0;
            }

            if (length == 0 || (lines.WrittenCount >= room && hole < 0))
            {
                next -= rest.Length;
                break;
            }

            if (_limits.IsKept)
            {
                JsonLogLine.Write(lines, rest[..length], suffix);
            }

            rest = rest[length..];
        }

        if (next == stream.Offset)
        {
            return false;
        }

        Append(lines.WrittenSpan);
        stream.Offset = next;
        Store();
        CompressFull();
        stream.Punch(PunchBytes, KeptFor(stream));
        return true;
    }

    /// <summary>Up to where everybody who is attached has read.</summary>
    private long KeptFor(RawStream stream)
    {
        var kept = stream.Offset;
        foreach (var output in _outputs)
        {
            if (output.Path != stream.Path || output.Run != Run)
            {
                continue;
            }

            if (stream.Offset - output.Offset > MaxBehindBytes)
            {
                output.IsLost = true;
            }
            else
            {
                kept = Math.Min(kept, output.Offset);
            }
        }

        return kept;
    }

    private void Append(ReadOnlySpan<byte> lines)
    {
        if (_file is not null)
        {
            FollowTruncation(_file);
        }

        if (_file is not null && _length >= _limits.FileBytes)
        {
            _file.Dispose();
            _file = null;
            _number++;
            _length = 0;
            if (_number > _limits.Files)
            {
                Numbered.Delete(_number - _limits.Files);
            }
        }

        if (_file is null)
        {
            _file = OpenFile();
            LinkDockerName();
        }

        RandomAccess.Write(_file, lines, _length);
        _length += lines.Length;
    }

    /// <summary>Another program, such as logrotate with copytruncate, may have shortened the file. Output continues at its end.</summary>
    private void FollowTruncation(SafeFileHandle file)
    {
        if (RandomAccess.GetLength(file) is var length && length < _length)
        {
            _length = length;
            _truncation = new LogTruncation(_number, length);
        }
    }

    /// <summary>A hard link, because shippers skip symbolic ones. As with Docker, the name gets a new file at each rotation.</summary>
    private void LinkDockerName()
    {
        if (!_limits.HasDockerName)
        {
            return;
        }

        var (current, name) = (Numbered.PathOf(_number), Path.Combine(_container.Folder, _container.Id + "-json.log"));
        try
        {
            File.OpenHandle(current, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete).Dispose();
            if (FileNodes.TryGetStatus(name)?.stx_ino != FileNodes.TryGetStatus(current)?.stx_ino)
            {
                File.Delete(name);
                FileNodes.Link(current, name);
            }
        }
        catch (IOException)
        {
            // The disk is full. The log itself must go on, and the next rotation tries again.
        }
    }

    private SafeFileHandle OpenFile()
    {
        var file = File.OpenHandle(Numbered.PathOf(_number), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);

        // What a daemon wrote without storing its position is written again.
        FollowTruncation(file);
        RandomAccess.SetLength(file, _length);
        return file;
    }

    // | number i32 | file length i64 | stdout i64 | stderr i64 | sum of the words before u64 |
    private void Store()
    {
        Span<byte> bytes = stackalloc byte[PositionBytes];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, _number);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[4..], _length);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[12..], _streams[0].Offset);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[20..], _streams[1].Offset);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[28..], Sum(bytes));
        RandomAccess.Write(_position, bytes, 0);
    }

    private static long Sum(ReadOnlySpan<byte> bytes) => unchecked(
        BinaryPrimitives.ReadInt32LittleEndian(bytes) + BinaryPrimitives.ReadInt64LittleEndian(bytes[4..])
        + BinaryPrimitives.ReadInt64LittleEndian(bytes[12..]) + BinaryPrimitives.ReadInt64LittleEndian(bytes[20..]) + 0x5357524D);

    private void Restore()
    {
        Span<byte> bytes = stackalloc byte[PositionBytes];
        if (RandomAccess.Read(_position, bytes, 0) != PositionBytes || BinaryPrimitives.ReadInt64LittleEndian(bytes[28..]) != Sum(bytes))
        {
            // Without a position, output goes behind the newest file. Lines may be repeated, but none is overwritten.
            (_number, _length) = Numbered.End();
            return;
        }

        _number = BinaryPrimitives.ReadInt32LittleEndian(bytes);
        _length = BinaryPrimitives.ReadInt64LittleEndian(bytes[4..]);
        _streams[0].Offset = BinaryPrimitives.ReadInt64LittleEndian(bytes[12..]);
        _streams[1].Offset = BinaryPrimitives.ReadInt64LittleEndian(bytes[20..]);
        _file = OpenFile();
        Numbered.Delete(_number + 1);
    }

    /// <summary>Where the next line will be.</summary>
    internal (int Number, long Length) End()
    {
        lock (_gate)
        {
            return (_number, _length);
        }
    }

    internal sealed record LogTruncation(int Number, long Length);

    private sealed class RawStream(string name, string path)
    {
        private long _punched;

        public string Name { get; } = name;

        public string Path { get; } = path;

        public SafeFileHandle? Handle { get; private set; }

        public long Offset { get; set; }

        public void BeginAgain()
        {
            Handle?.Dispose();
            (Handle, Offset, _punched) = (null, 0, 0);
        }

        /// <summary>Where the file ends now, 0 before there is one. Of more than <paramref name="keptBytes"/> only the newest are worth reading.</summary>
        public long Measure(long keptBytes)
        {
            if (Handle is null)
            {
                if (!File.Exists(Path))
                {
                    return 0;
                }

                Handle = File.OpenHandle(Path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            }

            var (length, allocated) = SparseFile.Measure(Handle);
            if (length < Offset)
            {
                // The container has emptied the file, as "echo x >/dev/stdout" does, and what is there now came after that.
                (Offset, _punched) = (0, 0);
            }

            if (Math.Min(length - Offset, allocated) > keptBytes)
            {
                Offset = length - keptBytes;
            }

            return length;
        }

        /// <summary>
        /// Where in the bytes at <see cref="Offset"/> a hole begins, or -1, and where data goes on behind it, or null. A container makes holes
        /// of terabytes for nothing. Text has no page of zeros, so the file system is rarely asked.
        /// </summary>
        public int FindHole(ReadOnlySpan<byte> bytes, out long? data)
        {
            for (var page = (int)(-Offset & (PageBytes - 1)); page < bytes.Length; page += PageBytes)
            {
                var zeros = bytes.Slice(page, Math.Min(PageBytes, bytes.Length - page));
                if (zeros.IndexOfAnyExcept((byte)0) < 0 && (data = SparseFile.FindData(Handle!, Offset + page)) != Offset + page)
                {
                    return page;
                }
            }

            data = null;
            return -1;
        }

        // Keeps the size: the container writes on at the end, and offsets stay true.
        public void Punch(long atLeast, long before)
        {
            if (before - _punched >= atLeast && SparseFile.TryPunchHole(Handle!, 0, before & ~0xfffL))
            {
                _punched = before;
            }
        }
    }
}
