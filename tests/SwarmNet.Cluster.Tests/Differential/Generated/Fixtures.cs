using System.Formats.Tar;
using System.Text;
using System.Text.Json;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>What every sequence starts with: the images <c>box</c> and <c>full</c>, and the networks <c>n1</c> and <c>n2</c>.</summary>
internal sealed class Fixtures(byte[] witness)
{
    private static readonly Dictionary<string, string[]> s_images = new()
    {
        ["box"] = ["CMD [\"/witness\"]"],
        ["full"] =
        [
            "ENTRYPOINT [\"/witness\"]", "CMD [\"image\"]", "USER web", "WORKDIR /var", "ENV A=image B=image", "VOLUME /data", "EXPOSE 81",
            "LABEL from=image",
        ],
    };

    private readonly byte[] _root = Archive(
        ("witness", Encoding.Latin1.GetString(witness), "755", 0), ("var/", "", "1777", 0), ("etc/", "", "755", 0),
        ("etc/passwd", "root:x:0:0::/root:/witness\nweb:x:33:34::/var/www:/witness\n", "644", 0),
        ("etc/group", "root:x:0:\nweb:x:34:\nstaff:x:50:web\n", "644", 0),
        ("data/", "", "775", 33), ("data/part/", "", "750", 33), ("data/part/file", "image", "640", 33));

    /// <summary>A tar archive. A name that ends in a slash is a folder, and a mode is octal.</summary>
    public static byte[] Archive(params (string Name, string Content, string Mode, int Owner)[] entries)
    {
        using var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            foreach (var (name, content, mode, owner) in entries)
            {
                var entry = new UstarTarEntry(name[^1] == '/' ? TarEntryType.Directory : TarEntryType.RegularFile, name)
                {
                    Mode = (UnixFileMode)Convert.ToInt32(mode, 8),
                    Uid = owner,
                    Gid = owner,
                };
                if (content.Length > 0)
                {
                    entry.DataStream = new MemoryStream(Encoding.Latin1.GetBytes(content));
                }

                writer.WriteEntry(entry);
            }
        }

        return archive.ToArray();
    }

    /// <summary>Removes what an earlier sequence left, and makes what is missing.</summary>
    public async Task<Pseudonyms> ResetAsync(EngineSocket engine)
    {
        var names = new Pseudonyms(engine.HostName);
        Directory.CreateDirectory($"{engine.Root}/run/bound");
        await RemoveAsync(engine, "/containers/json?all=1", null, one => $"/containers/{one.GetProperty("Id")}?force=1&v=1");
        await RemoveAsync(engine, "/volumes", "Volumes", one => $"/volumes/{one.GetProperty("Name")}");
        await RemoveAsync(engine, "/images/json?all=1", null, one =>
        {
            var tags = $"{one.GetProperty("RepoTags")}".Split('"')
                .Where(part => part.EndsWith(":latest", StringComparison.Ordinal)).ToList();
            return !tags.Exists(IsKept) ? $"/images/{one.GetProperty("Id")}?force=1"
                : tags.Find(tag => !IsKept(tag)) is { } other ? $"/images/{other}" : null;
        });
        await RemoveAsync(engine, "/networks", null, one =>
            one.GetProperty("Name").ValueEquals("n2")
            && !one.GetProperty("Labels").GetRawText().Contains("fixture", StringComparison.Ordinal)
                ? "/networks/n2" : null);
        foreach (var (image, changes) in s_images)
        {
            var query = string.Concat(changes.Select(change => "&changes=" + Uri.EscapeDataString(change)));
            await EnsureAsync(image, $"/images/{image}/json", $"/images/create?fromSrc=-&repo={image}{query}", _root);
        }

        foreach (var network in new[] { "bridge", "host", "none", "n1", "n2" })
        {
            await EnsureAsync(network, $"/networks/{network}", "/networks/create", $$$"""
                {"Name":"{{{network}}}","Labels":{"fixture":"yes"},
                 "IPAM":{"Config":[{"Subnet":"172.28.{{{network[1]}}}.0/24","Gateway":"172.28.{{{network[1]}}}.1"}]}}
                """);
        }

        return names;

        static bool IsKept(string tag) => s_images.ContainsKey(tag.Split(':')[0]);

        async Task EnsureAsync(string name, string path, string create, object body)
        {
            var answer = await engine.GetAsync(path);
            if (!answer.IsOk)
            {
                var made = await engine.SendAsync("POST", create, body);
                answer = await engine.GetAsync(path);
                Assert.That(answer.IsOk, made.Text);
            }

            names.NameId($"{answer.Json.GetProperty("Id")}", name);
        }
    }

    private static async Task RemoveAsync(EngineSocket engine, string list, string? field, Func<JsonElement, string?> pathOf)
    {
        var last = "";
        var isEmpty = await EngineSocket.UntilAsync(
            async () =>
            {
                var paths = (await engine.GetAsync(list)).Items(field).Select(pathOf).OfType<string>().ToList();
                foreach (var path in paths)
                {
                    last = $"{path}: {(await engine.SendAsync("DELETE", path)).Outcome}";
                }

                return paths.Count == 0;
            },
            TimeSpan.FromSeconds(30));
        if (!isEmpty)
        {
            throw new InvalidOperationException($"{engine.HostName} cannot be emptied: {last}");
        }
    }
}
