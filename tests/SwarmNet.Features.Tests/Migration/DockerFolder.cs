using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using SwarmNet.Features.Migration;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Migration;

/// <summary>Writes the folder of a manager in FIPS mode, for the cases that a running Docker Engine does not produce on demand.</summary>
internal sealed class DockerFolder : IDisposable
{
    public const ulong Own = 1;

    private uint _crc;
    private int _segments;

    public DockerFolder()
    {
        foreach (var folder in new[] { "certificates", "raft/wal-v3-encrypted", "raft/snap-v3-encrypted" })
        {
            Directory.CreateDirectory(Path.Combine(Root, folder));
        }

        File.WriteAllText(KeyFile, $"raft-dek: {Header(Key)}\n");
        Cut(0);
    }

    public string Root { get; } = Directory.CreateTempSubdirectory("swarmnet-docker-").FullName;

    /// <summary>The segment that is being written.</summary>
    public string Segment { get; private set; } = "";

    private byte[] Key { get; set; } = RandomNumberGenerator.GetBytes(32);

    private string KeyFile => Path.Combine(Root, "certificates", "swarm-node.key");

    public static Secret Secret(string name, int bytes = 1) => new()
    {
        Id = name,
        Spec = new SecretSpec { Annotations = new Annotations { Name = name }, Data = ByteString.CopyFrom(new byte[bytes]) },
    };

    public DockerState Read() => DockerState.Read(Root, () => throw new InvalidOperationException("The folder is not locked."));

    public IEnumerable<string> Secrets() =>
        Read().All(DockerAction.TargetOneofCase.Secret, Protocol.Secret.Parser).Select(secret => secret.Id);

    public void AddSecret(ulong index, string name, int bytes = 1) =>
        Add(index, new DockerAction { Kind = DockerAction.Types.Kind.Create, Secret = Secret(name, bytes).ToByteString() });

    public void Add(ulong index, params DockerAction[] actions) =>
        Entry(index, WalEntry.Types.Kind.Normal, new DockerTransaction { Actions = { actions } });

    public void ChangeVoter(ulong index, ulong id, VoterChange.Types.Kind kind = VoterChange.Types.Kind.Add) =>
        Entry(index, WalEntry.Types.Kind.VoterChange, new VoterChange { Kind = kind, RaftId = id });

    public void Commit(ulong index) => Write(WalRecord.Types.Kind.State, new WalState { Term = 1, Commit = index }.ToByteString());

    /// <summary>Begins a segment.</summary>
    public void Cut(ulong firstIndex)
    {
        Segment = Path.Combine(Root, "raft", "wal-v3-encrypted", $"{_segments++:x16}-{firstIndex:x16}.wal");
        Write(WalRecord.Types.Kind.Crc, ByteString.Empty);
        Write(WalRecord.Types.Kind.Metadata, new DockerMember { RaftId = Own, NodeId = "m1" }.ToByteString());
    }

    /// <summary>Encrypts what follows with a pending key.</summary>
    public void BeginRotation()
    {
        Key = RandomNumberGenerator.GetBytes(32);
        File.AppendAllText(KeyFile, $"raft-dek-pending: {Header(Key)}\n");
    }

    public void FinishRotation() => File.WriteAllText(KeyFile, $"raft-dek: {Header(Key)}\n");

    /// <summary>Writes a snapshot with these secrets, and returns its path.</summary>
    public string Snapshot(ulong index, params string[] secrets)
    {
        var tables = new DockerSnapshot.Types.Tables { Secrets = { secrets.Select(name => Secret(name).ToByteString()) } };
        var position = new SnapshotBody.Types.Position { Index = index, Term = 1 };
        var body = new SnapshotBody { Data = Encrypt(new DockerSnapshot { Tables = tables }), Position = position }.ToByteString();
        var path = Path.Combine(Root, "raft", "snap-v3-encrypted", $"{1:x16}-{index:x16}.snap");
        File.WriteAllBytes(path, new SnapshotFile { Crc = Crc32C.Append(0, body.Span), Data = body }.ToByteArray());
        return path;
    }

    public void Dispose() => Directory.Delete(Root, recursive: true);

    private static string Header(byte[] key) => new EncryptedRecord { Data = ByteString.CopyFrom(key) }.ToByteString().ToBase64();

    private void Entry(ulong index, WalEntry.Types.Kind kind, IMessage data) =>
        Write(WalRecord.Types.Kind.Entry, new WalEntry { Kind = kind, Term = 1, Index = index, Data = Encrypt(data) }.ToByteString());

    private ByteString Encrypt(IMessage message)
    {
        using var aes = Aes.Create();
        aes.Key = Key[16..];
        byte[] signed = [0x80, .. new byte[8], .. aes.IV, .. aes.EncryptCbc(message.ToByteArray(), aes.IV)];
        var token = Base64Url.EncodeToString([.. signed, .. HMACSHA256.HashData(Key[..16], signed)]);
        var data = ByteString.CopyFrom(token, Encoding.ASCII);
        return new EncryptedRecord { Algorithm = EncryptedRecord.Types.Algorithm.Fernet, Data = data }.ToByteString();
    }

    private void Write(WalRecord.Types.Kind kind, ByteString data)
    {
        _crc = Crc32C.Append(_crc, data.Span);
        var record = new WalRecord { Kind = kind, Crc = _crc, Data = data }.ToByteArray();
        var padding = -record.Length & 7;
        var frame = (uint)record.Length | (padding == 0 ? 0 : (0x80UL | (uint)padding) << 56);
        File.AppendAllBytes(Segment, [.. BitConverter.GetBytes(frame), .. record, .. new byte[padding]]);
    }
}
