namespace SwarmNet.Raft;

/// <summary>A copy of one entry of a <see cref="RaftDictionary{TValue}"/>. Changing the value changes nothing that is stored.</summary>
/// <typeparam name="TValue">The type of the value.</typeparam>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its value.</param>
/// <param name="Version">Each write gives it a higher one, also after a removal. It is never 0.</param>
public sealed record RaftDictionaryEntry<TValue>(string Key, TValue Value, ulong Version);
