namespace SwarmNet.Protocol.Templates;

/// <summary>
/// What templates may use up until they are stopped, shared by all that are run with it: a template of a few bytes can ask for years and terabytes.
/// </summary>
/// <param name="steps">Parts and operands of templates that are read, and each time that they are run.</param>
/// <param name="characters">Characters of text that are made, intermediate results included.</param>
public sealed class TemplateBudget(long steps, long characters)
{
    private long _steps = steps;
    private long _characters = characters;

    /// <summary>Without bounds, for who runs templates of their own.</summary>
    public static TemplateBudget None => new(long.MaxValue, long.MaxValue);

    internal void Step(long count = 1)
    {
        if ((_steps -= count) < 0)
        {
            throw new TemplateException("the template does too much: it was stopped");
        }
    }

    /// <summary>To be called before the text is made.</summary>
    internal void Make(long count)
    {
        if (count > _characters)
        {
            throw new TemplateException("the template makes too much text: it was stopped");
        }

        _characters -= count;
    }
}
