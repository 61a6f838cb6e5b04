namespace SwarmNet.Protocol.Templates;

/// <summary>A template that cannot be read or evaluated, in the words of Go's text/template.</summary>
public sealed class TemplateException : Exception
{
    /// <summary>With the sentence.</summary>
    public TemplateException(string message)
        : base(message)
    {
    }
}
