using SwarmNet.Grammar;

namespace SwarmNet.Protocol;

/// <summary>What somebody may have meant by a word that is not known.</summary>
public static class Suggestion
{
    /// <summary>A paragraph for the end of a refusal; empty when no known word is near.</summary>
    /// <param name="word">As typed.</param>
    /// <param name="known">What would have been right.</param>
    /// <param name="prefix">Stands before each of them, such as <c>--</c>.</param>
    public static string For(string word, IEnumerable<string> known, string prefix = "")
    {
        // One slip in three letters: with more, anything is near.
        var limit = Math.Max(1, word.Length / 3);
        var nearest = known.Select(candidate => (Text: candidate, Slips: Spelling.Distance(word, candidate)))
            .Where(item => item.Slips <= limit).OrderBy(item => item.Slips).FirstOrDefault();
        return nearest.Text is null ? "" : $"\n\nDid you mean \"{prefix}{nearest.Text}\"?";
    }
}
