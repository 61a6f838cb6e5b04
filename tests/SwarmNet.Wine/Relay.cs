using System.Net.Sockets;
using System.Text;

namespace SwarmNet.Wine;

/// <summary>Runs a Linux program through <c>wine-relay.sh</c>. Wine can start one itself, but gives it no pipes and no exit code.</summary>
internal static class Relay
{
    private const int Port = 7000;

    public static int Run(string program, string[] arguments)
    {
        var status = Path.Join(AppContext.BaseDirectory, $"{Guid.NewGuid():N}.status");
        using var client = new TcpClient("127.0.0.1", Port) { NoDelay = true };
        var stream = client.GetStream();
        string[] words = [status, Environment.CurrentDirectory, program, .. arguments];
        stream.Write(Encoding.UTF8.GetBytes($"{words.Length}\n{string.Join('\0', words)}\0"));

        // The program may end without reading its input, so nothing waits for this.
        _ = Task.Run(() =>
        {
            Console.OpenStandardInput().CopyTo(stream);
            client.Client.Shutdown(SocketShutdown.Send);
        });
        stream.CopyTo(Console.OpenStandardOutput());
        return int.Parse(File.ReadAllText(status));
    }
}
