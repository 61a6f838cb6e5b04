using System.Collections.Concurrent;
using System.Collections.Immutable;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Storage;

/// <summary>
/// The node's tasks, their last statuses and whether they are assigned (SwarmKit <c>worker/tasks.db</c>), in one append-only
/// log. A change is on disk when its task completes; changes made at the same time share one flush. A torn end, as a crash
/// leaves it, is cut off at open: such a change was never acknowledged. What is cut off is kept in a file beside it, since a damaged disk
/// looks the same. A change that cannot be written, as on a full disk, fails with an <see cref="IOException"/>, but is kept in memory
/// and written as soon as that is possible. Secrets are never written here.
/// </summary>
public sealed partial class TaskDatabase : IAsyncDisposable
{
    private const string FileName = "tasks.log";
    private const long CompactionBytes = 1 << 20;

    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(1);

    // A crash loop removes a task at each restart, so removals share a rewrite.
    private static readonly TimeSpan s_purgeDelay = TimeSpan.FromSeconds(30);

    private readonly string _folder;
    private readonly ILogger _logger;

    // Ids of the tasks whose state in memory is ahead of the log. Owned by the writer.
    private readonly HashSet<string> _unwritten = new(StringComparer.Ordinal);
    private readonly BlockingCollection<Change> _changes = [];
    private readonly Thread _writer;
    private readonly TaskCompletionSource _writerEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SafeFileHandle _file;
    private long _length;
    private long _compactAt;

    // When the log is to be rewritten because it has the last output of a removed task.
    private long? _purgeAt;

    // Whether a power cut could bring back the log that a compaction has replaced. Nothing is acknowledged meanwhile.
    private bool _isRenameUnsynced;
    private ImmutableDictionary<string, StoredTask> _tasks;

    private TaskDatabase(
        string folder, SafeFileHandle file, long length, ImmutableDictionary<string, StoredTask> tasks, long cutBytes, ILogger logger)
    {
        (_folder, _file, _length, _tasks, CutBytes, _logger) = (folder, file, length, tasks, cutBytes, logger);
        _compactAt = Math.Max(CompactionBytes, 4 * length);
        _writer = new Thread(WriteLoop) { IsBackground = true, Name = "task database" };
        _writer.Start();
    }

    /// <summary>A snapshot of all tasks by id, with the changes that wait for room on the disk.</summary>
    public IReadOnlyDictionary<string, StoredTask> Tasks => _tasks;

    /// <summary>Whether changes wait because the log cannot be written.</summary>
    public bool IsBehind { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Bytes that open found torn or damaged at the end of the log, and cut off.</summary>
    public long CutBytes { get; }

    /// <summary>Whether the log has ever been cut, so that a task which it does not know may still be assigned.</summary>
    internal bool MayLackTasks => CutBytes > 0 || StoredPath.IsFile(Path.Combine(_folder, FileName + ".damaged"));

    /// <summary>Opens or creates the database in <paramref name="folder"/>; one process at a time.</summary>
    /// <param name="folder">Its folder.</param>
    /// <param name="logger">Where a torn or damaged end and failed writes are told; none when null.</param>
    /// <exception cref="IOException">The folder cannot be used, or another process has it open.</exception>
    public static TaskDatabase Open(string folder, ILogger? logger = null)
    {
        Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        var path = Path.Combine(folder, FileName);
        var file = OpenLog(path);
        DiskSync.FlushAndEvict(file, path);
        var log = new byte[RandomAccess.GetLength(file)];
        var read = 0;
        while (read < log.Length && RandomAccess.Read(file, log.AsSpan(read), read) is var n and > 0)
        {
            read += n;
        }

        var tasks = ImmutableDictionary.CreateBuilder<string, StoredTask>(StringComparer.Ordinal);
        var rest = log.AsSpan(0, read);
        while (TaskLogRecord.TryRead(rest, out var record, out var bytes) && TryApply(tasks, record))
        {
            rest = rest[bytes..];
        }

        var length = read - rest.Length;
        if (rest.Length > 0)
        {
            try
            {
                DurableFile.Replace(DurableFile.DamagedName(path), rest, DurableFile.Secret);
            }
            catch (IOException)
            {
                // A full disk, which tears ends too, must not cost the node its tasks.
            }

            LogCut(logger ?? NullLogger.Instance, rest.Length, path);
            RandomAccess.SetLength(file, length);
            DiskSync.Flush(file, path);
        }

        DurableFile.SyncFolder(folder);
        return new TaskDatabase(folder, file, length, tasks.ToImmutable(), rest.Length, logger ?? NullLogger.Instance);
    }

    /// <summary>Stores the assignment and marks the task assigned.</summary>
    public Task PutTaskAsync(SwarmTask task) => AddAsync(new TaskLogRecord(TaskLogKind.Task, task.Id, task.ToByteArray()).ToArray());

    /// <summary>Stores the status; durable when the returned task completes.</summary>
    public Task PutStatusAsync(string taskId, TaskStatus status) =>
        AddAsync(new TaskLogRecord(TaskLogKind.Status, taskId, status.ToByteArray()).ToArray());

    /// <summary>Marks the task as dropped by the manager (or as assigned again).</summary>
    public Task SetAssignedAsync(string taskId, bool isAssigned) => isAssigned
        ? _tasks.TryGetValue(taskId, out var stored) && stored.Task is { } task ? PutTaskAsync(task) : Task.CompletedTask
        : AddAsync(new TaskLogRecord(TaskLogKind.Unassigned, taskId, []).ToArray());

    /// <summary>Forgets the task.</summary>
    public Task RemoveAsync(string taskId) => AddAsync(new TaskLogRecord(TaskLogKind.Removed, taskId, []).ToArray());

    /// <summary>Writes what is queued and closes the log.</summary>
    public async ValueTask DisposeAsync()
    {
        _changes.CompleteAdding();
        await _writerEnded.Task;
    }

    private static SafeFileHandle OpenLog(string path) =>
        File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);

    private static bool TryApply(ImmutableDictionary<string, StoredTask>.Builder tasks, TaskLogRecord record)
    {
        var old = tasks.GetValueOrDefault(record.Id) ?? new StoredTask(record.Id, null, null, false);
        try
        {
            switch (record.Kind)
            {
                case TaskLogKind.Task:
                    tasks[record.Id] = old with { Task = SwarmTask.Parser.ParseFrom(record.Body), IsAssigned = true };
                    return true;
                case TaskLogKind.Status:
                    tasks[record.Id] = old with { Status = TaskStatus.Parser.ParseFrom(record.Body) };
                    return true;
                case TaskLogKind.Unassigned:
                    tasks[record.Id] = old with { IsAssigned = false };
                    return true;
                case TaskLogKind.Removed:
                    tasks.Remove(record.Id);
                    return true;
                default:
                    return false;
            }
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }

    private Task AddAsync(byte[] record)
    {
        var change = new Change(record, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        try
        {
            _changes.Add(change);
        }
        catch (InvalidOperationException)
        {
            return Task.FromException(new ObjectDisposedException(nameof(TaskDatabase)));
        }

        return change.Done.Task;
    }

    // A thread of its own: flushing blocks for as long as the disk takes.
    private void WriteLoop()
    {
        var batch = new List<Change>();
        while (!_changes.IsCompleted)
        {
            batch.Clear();
            var wait = _unwritten.Count > 0 ? s_retry : _purgeAt is null ? Timeout.InfiniteTimeSpan : s_purgeDelay;
            while (batch.Count < 1024 && _changes.TryTake(out var change, batch.Count == 0 ? wait : TimeSpan.Zero))
            {
                batch.Add(change);
            }

            Write(batch);
            if (Environment.TickCount64 >= _purgeAt)
            {
                Purge();
            }
        }

        Write([]);
        if (_purgeAt is not null)
        {
            Purge();
        }

        _file.Dispose();
        _writerEnded.SetResult();
    }

    private void Write(List<Change> batch)
    {
        if (batch.Count == 0 && _unwritten.Count == 0)
        {
            return;
        }

        var failure = TryAppend(_unwritten.SelectMany(CatchUp).Concat(batch.Select(change => change.Record)));
        IsBehind = failure is not null;
        if (failure is null)
        {
            _unwritten.Clear();
        }
        else if (_unwritten.Count == 0)
        {
            LogNotWritten(_logger, failure.Message);
        }

        var tasks = _tasks.ToBuilder();
        foreach (var change in batch)
        {
            TaskLogRecord.TryRead(change.Record, out var record, out _);
            if (record.Kind == TaskLogKind.Removed && tasks.GetValueOrDefault(record.Id)?.Status?.Details is not null)
            {
                _purgeAt ??= Environment.TickCount64 + (long)s_purgeDelay.TotalMilliseconds;
            }

            TryApply(tasks, record);
            if (failure is not null)
            {
                _unwritten.Add(record.Id);
            }
        }

        _tasks = tasks.ToImmutable();
        if (failure is not null)
        {
            batch.ForEach(change => change.Done.SetException(failure));
            return;
        }

        batch.ForEach(change => change.Done.SetResult());
        Compact();
    }

    /// <summary>The records that bring the log up to date with a task, whatever the log says about it.</summary>
    private IEnumerable<byte[]> CatchUp(string id)
    {
        var stored = _tasks.GetValueOrDefault(id);
        var records = stored is null ? [] : Records(stored);
        return stored is { Task: not null, Status: not null }
            ? records
            : records.Prepend(new TaskLogRecord(TaskLogKind.Removed, id, []).ToArray());
    }

    private IOException? TryAppend(IEnumerable<byte[]> records)
    {
        try
        {
            if (_isRenameUnsynced)
            {
                Rewrite();
            }

            _length = Append(_file, _length, records);
            return null;
        }
        catch (Exception e)
        {
            Cut();
            return new IOException($"The task database in {_folder} could not be written: {e.Message}", e);
        }
    }

    /// <summary>Writes and flushes; returns the new length.</summary>
    private static long Append(SafeFileHandle file, long length, IEnumerable<byte[]> records)
    {
        foreach (var record in records)
        {
            RandomAccess.Write(file, record, length);
            length += record.Length;
        }

        DiskSync.Flush(file, FileName);
        return length;
    }

    // What a failed write left must not follow a later good record.
    private void Cut()
    {
        try
        {
            RandomAccess.SetLength(_file, _length);
        }
        catch (IOException)
        {
            // The next write overwrites it; open cuts what remains.
        }
    }

    private void Compact()
    {
        if (_length < _compactAt)
        {
            return;
        }

        try
        {
            Rewrite();
        }
        catch (IOException)
        {
            // The long log is still right; try again when it has doubled.
            _compactAt = Math.Max(CompactionBytes, 2 * _length);
        }
    }

    /// <summary>A task's output may have secrets, and must not stay on the node longer than its container.</summary>
    private void Purge()
    {
        try
        {
            Rewrite();
            _purgeAt = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _purgeAt = Environment.TickCount64 + (long)s_purgeDelay.TotalMilliseconds;
        }
    }

    private void Rewrite()
    {
        var path = Path.Combine(_folder, FileName);
        var fresh = path + ".new";
        SafeFileHandle? unused = null;
        try
        {
            File.Delete(fresh);
            unused = OpenLog(fresh);
            var length = Append(unused, 0, _tasks.Values.SelectMany(Records));
            File.Move(fresh, path, overwrite: true);
            (_file, unused, _length, _compactAt) = (unused, _file, length, Math.Max(CompactionBytes, 4 * length));
            _isRenameUnsynced = true;
            DurableFile.SyncFolder(_folder);
            _isRenameUnsynced = false;
        }
        finally
        {
            unused?.Dispose();
        }
    }

    private static IEnumerable<byte[]> Records(StoredTask stored)
    {
        if (stored.Task is not null)
        {
            yield return new TaskLogRecord(TaskLogKind.Task, stored.Id, stored.Task.ToByteArray()).ToArray();
        }

        if (stored.Status is not null)
        {
            yield return new TaskLogRecord(TaskLogKind.Status, stored.Id, stored.Status.ToByteArray()).ToArray();
        }

        if (!stored.IsAssigned)
        {
            yield return new TaskLogRecord(TaskLogKind.Unassigned, stored.Id, []).ToArray();
        }
    }

    [LoggerMessage(
        4120, LogLevel.Warning, "The last {Bytes} bytes of {Path} were torn or damaged. They are in a file beside it that ends in \".damaged\", if there was room. The managers assign again what was lost with them.")]
    private static partial void LogCut(ILogger logger, int bytes, string path);

    [LoggerMessage(4121, LogLevel.Error, "{Problem} No task starts on this node until it can be written again.")]
    private static partial void LogNotWritten(ILogger logger, string problem);

    private readonly record struct Change(byte[] Record, TaskCompletionSource Done);
}
