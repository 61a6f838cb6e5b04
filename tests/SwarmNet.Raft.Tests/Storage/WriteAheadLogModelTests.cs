using SwarmNet.Testing;

namespace SwarmNet.Raft.Tests;

/// <summary>The log on disk against a list in memory: whatever a member does to it, after each restart both hold the same.</summary>
[Category("Slow")]
public class WriteAheadLogModelTests
{
    private const int Runs = 150;
    private const int Steps = 60;

    [Test]
    public void A_log_comes_back_as_it_was_whatever_was_done_to_it([Values(200, 700)] int segmentBytes)
    {
        Random seeds = new(TestSeed.Next());
        for (int run = 0; run < Runs; run++)
        {
            int seed = seeds.Next();
            using TempFolder folder = new();
            Model model = new(new Random(seed), folder, segmentBytes);
            for (int step = 0; step < Steps; step++)
            {
                model.Step($"run {run}, step {step}");
            }

            model.Restart($"run {run}, at the end");
            model.Dispose();
        }
    }

    private sealed class Model(Random random, string folder, int segmentBytes) : IDisposable
    {
        private readonly List<LogEntry> _entries = [];
        private WriteAheadLog _log = Open(folder, segmentBytes, 0, 0, out _);
        private HardState _state = new(1, 7, 0);
        private HardState _written;
        private (ulong Index, ulong Term) _snapshot;

        private ulong Last => _entries.Count > 0 ? _entries[^1].Index : _snapshot.Index;

        public void Step(string where)
        {
            switch (random.Next(10))
            {
                case < 4:
                    Append(Last + 1);
                    break;
                case < 6:
                    // Another leader has other entries where these were not committed.
                    _state = _state with { Term = _state.Term + 1 };
                    Append(_state.Commit + 1 + (ulong)random.NextInt64((long)(Last - _state.Commit) + 1));
                    break;
                case 6:
                    _state = _state with { Commit = _state.Commit + (ulong)random.NextInt64((long)(Last - _state.Commit) + 1) };
                    Write([]);
                    break;
                case 7 when _state.Commit > _snapshot.Index:
                    ulong index = _snapshot.Index + 1 + (ulong)random.NextInt64((long)(_state.Commit - _snapshot.Index));
                    _snapshot = (index, _entries.Find(entry => entry.Index == index).Term);
                    _entries.RemoveAll(entry => entry.Index <= index);
                    _log.Compact(index);
                    break;
                case 8 when random.Next(3) == 0:
                    // The leader's snapshot, of entries that this member never had.
                    _snapshot = (Last + (ulong)random.Next(1, 5), _state.Term);
                    _entries.Clear();
                    _state = _state with { Commit = _snapshot.Index };
                    Write([], _snapshot);
                    _log.Compact(_snapshot.Index);
                    break;
                default:
                    Restart(where);
                    break;
            }
        }

        public void Restart(string where)
        {
            _log.Dispose();
            _log = Open(folder, segmentBytes, _snapshot.Index, _snapshot.Term, out LogContents contents);
            Assert.That(contents.Entries.Select(entry => (entry.Term, entry.Index)), Is.EqualTo(_entries.Select(entry => (entry.Term, entry.Index))), where);
            Assert.That(contents.HardState, Is.EqualTo(_written), where);
            Assert.That(_log.NextIndex, Is.EqualTo(Last + 1), where);
        }

        public void Dispose() => _log.Dispose();

        private void Append(ulong from)
        {
            _entries.RemoveAll(entry => entry.Index >= from);
            List<LogEntry> batch = [.. Enumerable.Range(0, random.Next(1, 5)).Select(i => new LogEntry(_state.Term, from + (ulong)i, EntryType.Command, new byte[random.Next(40)]))];
            _entries.AddRange(batch);
            Write(batch);
        }

        private void Write(List<LogEntry> entries, (ulong Index, ulong Term)? installed = null)
        {
            _log.Append(_state, entries, installed);
            _written = _state;
        }

        private static WriteAheadLog Open(string folder, int segmentBytes, ulong snapshotIndex, ulong snapshotTerm, out LogContents contents) => WriteAheadLog.Open(
            new() { Folder = folder, NodeId = 7, SegmentBytes = segmentBytes, Files = HostSystem.FilesWith(static _ => { }) },
            snapshotIndex, snapshotTerm, out contents);
    }
}
