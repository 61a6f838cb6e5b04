using SwarmNet.EngineApi.Mapping;

namespace SwarmNet.EngineApi.Json;

/// <summary>The words that Docker's API has for an enumeration.</summary>
/// <param name="words">One for each value, in the order of their numbers, with spaces between them.</param>
/// <param name="refusal">The message for an unknown word, which replaces <c>%s</c>. Without one, it reads as zero.</param>
/// <param name="empty">The word that the empty one stands for, if it is not the first. An empty one refuses it.</param>
/// <param name="ignoreCase">Whether upper case is read too.</param>
internal sealed class WordTable<T>(string words, string? refusal = null, string? empty = null, bool ignoreCase = false)
    where T : struct, Enum
{
    private readonly T[] _values = Enum.GetValues<T>();
    private readonly string[] _words = words.Split(' ');

    /// <summary>A value that a newer node sent is shown as the default.</summary>
    public string this[T value] => Array.IndexOf(_values, value) is >= 0 and var index ? _words[index] : empty ?? _words[0];

    public T? Parse(string word) =>
        Array.IndexOf(_words, ignoreCase ? word.ToLowerInvariant() : word) is >= 0 and var index ? _values[index] : null;

    public T Read(string word) => Parse(word.Length > 0 ? word : empty ?? _words[0])
        ?? (refusal is null ? default(T) : throw new ConversionException(refusal.Replace("%s", word, StringComparison.Ordinal)));
}
