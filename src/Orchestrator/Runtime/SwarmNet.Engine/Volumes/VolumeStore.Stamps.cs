using System.Collections.Concurrent;
using Google.Protobuf;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Volumes;

// A mount and a change of the stamp both hold the volume's lock, so no container gets a copy that has ceased to be current.
public sealed partial class VolumeStore
{
    private readonly ConcurrentDictionary<object, List<string>> _holders = new();
    private readonly ConcurrentDictionary<CancellationTokenSource, string> _readers = new();

    /// <summary>A container is about to start with volumes. Handlers must not block.</summary>
    internal event Action? Held;

    /// <summary>The volume's stamp; null if it has none. A damaged one is left in place, and forbids mounting and pruning.</summary>
    internal VolumeStamp? StampOf(string name)
    {
        if (!IsName(name) || !File.Exists(StampFileOf(name)))
        {
            return null;
        }

        try
        {
            if (VolumeStamp.Parser.ParseFrom(File.ReadAllBytes(StampFileOf(name))) is { Id.Length: > 0, State: > 0 } stamp)
            {
                return stamp;
            }
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (IOException)
        {
            // That includes bytes which are no stamp.
        }

        return new VolumeStamp { Name = name, Id = "unreadable" };
    }

    internal void WriteStamp(string name, VolumeStamp stamp) =>
        DurableFile.Replace(StampFileOf(name), stamp.ToByteArray(), DurableFile.Secret);

    /// <summary>A task's refusal is temporary: the managers either set the copy aside or replace the task.</summary>
    /// <exception cref="ContainerException">The volume is not the current copy.</exception>
    internal void CheckMountable(string name, bool isTask)
    {
        if (StampOf(name) is { } stamp && !StampRules.MayMount(name, stamp))
        {
            throw new ContainerException(StampRules.Refusal(stamp), isTask ? ContainerError.Unavailable : ContainerError.Conflict);
        }
    }

    /// <summary>Counts the volumes as mounted until <see cref="Release"/>, also after a failure.</summary>
    internal void Hold(object user, List<string> names, bool isTask)
    {
        Adopt(user, names);
        foreach (var name in names)
        {
            lock (LockOf(name))
            {
                CheckMountable(name, isTask);
                Touch(name);
            }
        }

        if (names.Count > 0)
        {
            Held?.Invoke();
        }
    }

    /// <summary>As <see cref="Hold"/> for a container that has them already.</summary>
    internal void Adopt(object user, List<string> names) => _holders[user] = names;

    internal void Release(object user) => _holders.TryRemove(user, out _);

    internal bool IsHeld(string name) => _holders.Values.Any(names => names.Contains(name));

    /// <summary>Cancels <paramref name="reader"/> when the volume is mounted or replaced, until <see cref="Unwatch"/>.</summary>
    internal void Watch(string name, CancellationTokenSource reader) => _readers[reader] = name;

    internal void Unwatch(string name, CancellationTokenSource reader)
    {
        lock (LockOf(name))
        {
            _readers.TryRemove(reader, out _);
        }
    }

    private void Touch(string name)
    {
        foreach (var (reader, _) in _readers.Where(entry => entry.Value == name))
        {
            // The reader's callbacks must not run under the volume's lock.
            _ = reader.CancelAsync();
        }
    }

    private string StampFileOf(string name) => Path.Combine(_folder, name, "stamp.pb");
}
