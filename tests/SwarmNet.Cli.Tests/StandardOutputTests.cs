using System.IO.Pipes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Systems;

namespace SwarmNet.Cli.Tests;

[TestFixture]
internal sealed class StandardOutputTests
{
    [Test]
    public void A_pipe_without_a_reader_is_said_so()
    {
        using var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
        using var output = new StandardOutput((int)pipe.SafePipeHandle.DangerousGetHandle());
        var reader = new AnonymousPipeClientStream(PipeDirection.In, pipe.ClientSafePipeHandle);
        output.Write("x"u8);
        Assert.That(reader.ReadByte(), Is.EqualTo('x'));
        reader.Dispose();

        Assert.That(() => output.Write([1]), Throws.TypeOf<OutputException>().With.Property("IsBrokenPipe").True);
    }
}
