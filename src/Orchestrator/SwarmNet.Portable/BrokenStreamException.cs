namespace SwarmNet.Portable;

/// <summary>The stream of a process stopped before its own end.</summary>
internal sealed class BrokenStreamException(Exception? cause = null) : IOException(Text, cause)
{
    public const string Text = "the process's stream broke, so output may be missing and input may not have arrived. "
        + "The process may still run: check what it has done before you repeat the command";
}
