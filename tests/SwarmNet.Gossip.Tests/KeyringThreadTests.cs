namespace SwarmNet.Gossip.Tests;

public sealed class KeyringThreadTests
{
    [Test]
    public void Several_threads_seal_and_open_with_one_ring()
    {
        var ring = new Keyring([new byte[16], [.. Enumerable.Repeat((byte)1, 16)]]);
        Parallel.For(0, 8, new ParallelOptions { MaxDegreeOfParallelism = 8 }, thread =>
        {
            byte[] plain = [.. Enumerable.Repeat((byte)thread, 200)];
            var cipher = new byte[plain.Length + Keyring.EncryptedLength(0, 1)];
            var opened = new byte[plain.Length];
            for (var i = 0; i < 5_000; i++)
            {
                plain.CopyTo(cipher, Keyring.HeaderBytes);
                ring.Encrypt(cipher, plain.Length, 1, default);
                Assert.That(ring.Decrypt(cipher, default, opened) == plain.Length && opened.AsSpan().SequenceEqual(plain));
            }
        });
    }
}
