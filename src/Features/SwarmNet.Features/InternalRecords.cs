using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;

namespace SwarmNet.Features;

/// <summary>Records about a stack on internal secrets, which earlier releases replicate, back up and hide.</summary>
internal static class InternalRecords
{
    /// <summary>Names of secrets ignore case, and those of stacks do not. The prefix has a colon, which no other ID or name has.</summary>
    public static string KeyOf(string prefix, string stack) =>
        prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(stack)), 0, 16);

    public static Secret New(string key, ByteString data) =>
        new() { Id = key, Spec = new() { Annotations = new() { Name = key }, Data = data }, Internal = true };

    public static void Put<T>(StoreTransaction transaction, string key, T record, JsonTypeInfo<T> type)
    {
        var secret = New(key, ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(record, type)));
        if (transaction.View.Secrets.Get(key) is { } stored)
        {
            transaction.Update(new Secret(stored) { Spec = secret.Spec });
        }
        else
        {
            transaction.Create(secret);
        }
    }
}
