using System.Net.Sockets;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands;

/// <summary><c>system dial-stdio</c>: what a client with an <c>ssh://</c> host runs on the other side.</summary>
internal static class DialStdioCommand
{
    public static Command Command => new()
    {
        Use = "dial-stdio",
        Short = "Connect standard input and output to the daemon",
        Hidden = true,
        Run = Run,
    };

    private static int Run(Invocation invocation)
    {
        var host = invocation.Context.EngineChoice.Find();
        try
        {
            using var connection = host.Connect();
            using var output = invocation.Context.OpenOutput(false);
            new Thread(() => Send(invocation.Context, connection)) { IsBackground = true }.Start();
            connection.CopyTo(output);
            return 0;
        }
        catch (SocketException error)
        {
            throw new CliException(EngineClient.CannotConnect(host, error.SocketErrorCode));
        }
    }

    private static void Send(CliContext context, Stream connection)
    {
        try
        {
            using var input = context.OpenInput();
            input.CopyTo(connection);
            HijackedConnection.CloseWrite(connection);
        }
        catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
        {
            // The daemon has closed the connection, which ends the command.
        }
    }
}
