using System.Diagnostics;

namespace SwarmNet.Engine.Tests;

/// <summary>Debian's <c>rclone serve docker</c> as a managed plugin. The setting <c>remote.source</c> is the folder at /remote.</summary>
internal static class RclonePlugin
{
    public const string Config = """
        {
          "description": "rclone",
          "interface": {"socket": "rclone.sock", "types": ["docker.volumedriver/1.0"]},
          "entrypoint": ["rclone", "serve", "docker", "--base-dir", "/mnt", "--cache-dir", "/cache", "--config", "/rclone.conf"],
          "args": {"name": "args", "settable": ["value"], "value": []},
          "env": [{"name": "RCLONE_VERBOSE", "settable": ["value"], "value": "0"}, {"name": "FIXED", "value": "1"}],
          "mounts": [
            {"name": "remote", "source": "", "destination": "/remote", "type": "bind", "options": ["rbind"], "settable": ["source"]}
          ],
          "linux": {"capabilities": ["CAP_SYS_ADMIN"], "devices": [{"path": "/dev/fuse"}]},
          "network": {"type": "host"},
          "propagatedMount": "/mnt"
        }
        """;

    /// <summary>Writes <c>config.json</c> and <c>rootfs</c>.</summary>
    public static async Task WriteAsync(string folder)
    {
        Directory.CreateDirectory(folder + "/rootfs");
        await File.WriteAllTextAsync(folder + "/config.json", Config);
        const string Script = """
            programs='/usr/bin/rclone /usr/bin/fusermount /usr/bin/fusermount3'
            cp -L --parents -t "$0" $programs $(ldd $programs | grep -o '\s/[^ ]*' | sort -u)
            """;
        using var copy = Process.Start("sh", ["-ec", Script, folder + "/rootfs"]);
        await copy.WaitForExitAsync();
        Assert.That(copy.ExitCode, Is.Zero);
    }
}
