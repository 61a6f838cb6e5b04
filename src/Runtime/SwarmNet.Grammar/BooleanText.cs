namespace SwarmNet.Grammar;

/// <summary>Booleans as Go's <c>strconv.ParseBool</c> reads them.</summary>
public static class BooleanText
{
    /// <summary>The value; null if the text is not a boolean.</summary>
    public static bool? Parse(string text) => text switch
    {
        "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
        "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
        _ => null,
    };
}
