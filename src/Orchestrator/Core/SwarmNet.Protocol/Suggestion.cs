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
        var nearest = known.Select(candidate => (Text: candidate, Slips: Slips(word, candidate))).Where(item => item.Slips <= limit).OrderBy(item => item.Slips).FirstOrDefault();
        return nearest.Text is null ? "" : $"\n\nDid you mean \"{prefix}{nearest.Text}\"?";
    }

    /// <summary>Letters added, left out, replaced, or swapped with their neighbour: the optimal string alignment distance.</summary>
    private static int Slips(string typed, string meant)
    {
        var slips = new int[typed.Length + 1, meant.Length + 1];
        for (var i = 0; i <= typed.Length; i++)
        {
            for (var j = 0; j <= meant.Length; j++)
            {
                if (i == 0 || j == 0)
                {
                    slips[i, j] = i + j;
                    continue;
                }

                var isSame = typed[i - 1] == meant[j - 1];
                slips[i, j] = Math.Min(Math.Min(slips[i - 1, j], slips[i, j - 1]) + 1, slips[i - 1, j - 1] + (isSame ? 0 : 1));
                if (i > 1 && j > 1 && typed[i - 1] == meant[j - 2] && typed[i - 2] == meant[j - 1])
                {
                    slips[i, j] = Math.Min(slips[i, j], slips[i - 2, j - 2] + 1);
                }
            }
        }

        return slips[typed.Length, meant.Length];
    }
}
