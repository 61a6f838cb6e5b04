using Google.Protobuf;
using SwarmNet.Features.Migration;

namespace SwarmNet.Features.Tests.Migration;

public sealed class DockerStateTests
{
    private DockerFolder _docker = null!;

    [SetUp]
    public void SetUp() => _docker = new DockerFolder();

    [TearDown]
    public void TearDown() => _docker.Dispose();

    [Test]
    public void One_of_several_managers_applies_only_committed_entries_and_a_new_leader_overwrites_the_others()
    {
        _docker.ChangeVoter(1, DockerFolder.Own);
        _docker.ChangeVoter(2, 2);
        _docker.AddSecret(3, "lost");
        _docker.AddSecret(4, "also lost");
        _docker.AddSecret(3, "kept");
        _docker.Commit(3);
        _docker.AddSecret(4, "proposed");
        Assert.That(_docker.Secrets(), Is.EqualTo(new[] { "kept" }));
        Assert.That((_docker.Read().Index, _docker.Read().Uncommitted), Is.EqualTo((3UL, 1UL)));
    }

    [Test]
    public void The_only_manager_applies_entries_whose_commit_index_was_not_flushed()
    {
        _docker.ChangeVoter(1, DockerFolder.Own);
        _docker.ChangeVoter(2, 2);
        _docker.ChangeVoter(3, 2, VoterChange.Types.Kind.Remove);
        _docker.Commit(3);
        _docker.AddSecret(4, "acknowledged");
        Assert.That(_docker.Secrets(), Is.EqualTo(new[] { "acknowledged" }));
    }

    [Test]
    public void A_last_record_that_is_incomplete_is_ignored([Values] bool isPreallocated)
    {
        _docker.AddSecret(1, "whole");
        _docker.Commit(1);
        var start = (int)new FileInfo(_docker.Segment).Length;
        _docker.AddSecret(2, "torn", bytes: 3000);
        var bytes = File.ReadAllBytes(_docker.Segment);
        var step = isPreallocated ? 512 : 97;
        for (var end = ((start / step) + 1) * step; end < bytes.Length - 8; end += step)
        {
            File.WriteAllBytes(_docker.Segment, [.. bytes[..end], .. new byte[isPreallocated ? 8192 : 0]]);
            Assert.That(_docker.Secrets(), Is.EqualTo(new[] { "whole" }), $"written up to byte {end}");
        }
    }

    [Test]
    public void A_changed_record_is_refused()
    {
        _docker.AddSecret(1, "changed", bytes: 300);
        _docker.Commit(1);
        var bytes = File.ReadAllBytes(_docker.Segment);
        bytes[200] ^= 1;
        File.WriteAllBytes(_docker.Segment, bytes);
        AssertRefused("fails its checksum");
    }

    [Test]
    public void A_missing_segment_is_refused([Range(0, 1)] int missing)
    {
        List<string> segments = [];
        for (var index = 1UL; index <= 3; index++)
        {
            _docker.AddSecret(index, $"s{index}");
            _docker.Commit(index);
            segments.Add(_docker.Segment);
            _docker.Cut(index + 1);
        }

        Assert.That(_docker.Secrets(), Is.EqualTo(new[] { "s1", "s2", "s3" }));
        File.Delete(segments[missing]);
        AssertRefused("damaged");
    }

    [Test]
    public void A_log_that_lacks_a_committed_entry_is_refused()
    {
        _docker.AddSecret(1, "a");
        _docker.Commit(2);
        AssertRefused("entry 2 is committed, but the log ends at entry 1");
    }

    [Test]
    public void The_log_continues_the_newest_complete_snapshot_and_older_segments_are_not_needed()
    {
        _docker.AddSecret(1, "a");
        var first = _docker.Segment;
        _docker.Cut(2);
        _docker.AddSecret(2, "b");
        _docker.Snapshot(2, "a", "b");
        _docker.Add(3, new DockerAction { Kind = DockerAction.Types.Kind.Remove, Secret = DockerFolder.Secret("a").ToByteString() });
        _docker.Commit(3);
        var newest = _docker.Snapshot(3, "b");
        File.WriteAllBytes(newest, File.ReadAllBytes(newest)[..^5]);
        File.Delete(first);
        Assert.That(_docker.Secrets(), Is.EqualTo(new[] { "b" }));
    }

    [Test]
    public void Both_keys_of_a_rotation_are_used_and_the_old_one_is_not_needed_after_the_snapshot()
    {
        _docker.AddSecret(1, "old");
        _docker.BeginRotation();
        _docker.AddSecret(2, "new");
        _docker.Commit(2);
        Assert.That(_docker.Secrets(), Is.EqualTo(new[] { "new", "old" }));
        _docker.FinishRotation();
        AssertRefused("do not decrypt log entry 1");
        _docker.Snapshot(1, "old");
        Assert.That(_docker.Secrets(), Is.EqualTo(new[] { "new", "old" }));
    }

    [Test]
    public void An_unknown_kind_of_object_is_refused()
    {
        _docker.Add(1, new DockerAction { Kind = DockerAction.Types.Kind.Create });
        _docker.Commit(1);
        AssertRefused("Use a later release");
    }

    [Test]
    public void A_folder_without_a_log_is_named_for_what_it_is()
    {
        Directory.Delete(Path.Combine(_docker.Root, "raft"), recursive: true);
        AssertRefused("does not hold the state of a Docker manager");
        File.WriteAllText(Path.Combine(_docker.Root, "certificates", "swarm-node.crt"), "");
        AssertRefused("belongs to a worker");
    }

    [Test]
    public void A_fernet_token_of_another_implementation_is_decrypted()
    {
        // Made by Python's cryptography package.
        const string Token = "gAAAAABrL6jpNu3afcG7fIsZr5XwkKdS556Gi0x0oPr--P8DiPNeBeNZFpEb8qQyer2Pp9zD3aj9Lx-G-akEdlpDo9JBCCGhbaI3r60wFoCN"
            + "T9YFdlu0XXw=";
        var record = new EncryptedRecord { Algorithm = EncryptedRecord.Types.Algorithm.Fernet, Data = ByteString.CopyFromUtf8(Token) };
        byte[] key = [.. Enumerable.Range(0, 32).Select(n => (byte)n)];
        Assert.That(DockerCipher.TryDecrypt(record, key), Is.EqualTo("a secret of more than one block"u8.ToArray()));
        key[0] ^= 1;
        Assert.That(DockerCipher.TryDecrypt(record, key), Is.Null);
    }

    private void AssertRefused(string text) =>
        Assert.That(() => _docker.Read(), Throws.TypeOf<MigrationException>().With.Message.Contains(text));
}
