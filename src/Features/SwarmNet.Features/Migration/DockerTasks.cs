using System.Buffers.Binary;
using System.Text;

namespace SwarmNet.Features.Migration;

/// <summary>
/// Reads the tasks of a Docker Engine's agent, which a worker's API does not show. They are in a bbolt database, at
/// <c>v1/tasks/ID/data</c> (SwarmKit's <c>agent/storage.go</c>). Docker locks the file, but never changes a page that is in use.
/// </summary>
internal sealed class DockerTasks
{
    // bbolt's page.go and db.go: a page has a header and then elements of 16 bytes each. Pages 0 and 1 hold the last two commits.
    private const int HeaderBytes = 16;
    private const int ElementBytes = 16;
    private const int BranchFlag = 1;
    private const uint Magic = 0xED0CDAED;
    private const int MaxDepth = 16;

    private readonly byte[] _file;
    private readonly int _pageBytes;

    private DockerTasks(byte[] file) => (_file, _pageBytes) = (file, Number(file, HeaderBytes + 8));

    /// <summary>Throws <see cref="FormatException"/> for a file that is not such a database, or that changed while it was read.</summary>
    public static List<SwarmTask> Parse(byte[] file)
    {
        try
        {
            return new DockerTasks(file).Tasks();
        }
        catch (Exception e) when (e is ArgumentException or OverflowException or IOException)
        {
            throw new FormatException($"it is damaged ({e.Message})", e);
        }
    }

    private static int Number(ReadOnlyMemory<byte> bytes, int at) => BinaryPrimitives.ReadInt32LittleEndian(bytes.Span[at..]);

    private List<SwarmTask> Tasks()
    {
        var meta = ((int[])[0, 1]).Select(Page).Select(page => page[HeaderBytes..]).Where(one => (uint)Number(one, 0) == Magic)
            .OrderByDescending(one => BinaryPrimitives.ReadUInt64LittleEndian(one.Span[48..])).FirstOrDefault();
        return meta.IsEmpty ? throw new FormatException("it is no bbolt database") :
        [
            .. from version in Bucket(meta[16..])
               where version.Key == "v1"
               from tasks in Bucket(version.Value)
               where tasks.Key == "tasks"
               from task in Bucket(tasks.Value)
               from field in Bucket(task.Value)
               where field.Key == "data"
               select SwarmTask.Parser.ParseFrom(field.Value.Span),
        ];
    }

    private ReadOnlyMemory<byte> Page(int id) => _file.AsMemory(checked(id * _pageBytes));

    /// <summary>A bucket is its root page's number and a counter. A small one has the number 0, and its page follows.</summary>
    private List<(string Key, ReadOnlyMemory<byte> Value)> Bucket(ReadOnlyMemory<byte> bucket) =>
        Entries(Number(bucket, 0) is > 0 and var root ? Page(root) : bucket[16..], 0);

    private List<(string Key, ReadOnlyMemory<byte> Value)> Entries(ReadOnlyMemory<byte> page, int depth)
    {
        List<(string, ReadOnlyMemory<byte>)> entries = [];
        var (flags, count) = (Number(page, 8) & 0xFFFF, Number(page, 8) >>> 16);
        for (var i = 0; i < count; i++)
        {
            // A branch's element is offset, key size and page. A leaf's is flags, offset, key size and value size.
            var element = page[(HeaderBytes + (i * ElementBytes))..];
            if (flags == BranchFlag)
            {
                entries.AddRange(
                    depth < MaxDepth ? Entries(Page(Number(element, 8)), depth + 1) : throw new FormatException("it has a cycle"));
                continue;
            }

            var (data, keyBytes) = (element[Number(element, 4)..], Number(element, 8));
            entries.Add((Encoding.UTF8.GetString(data.Span[..keyBytes]), data.Slice(keyBytes, Number(element, 12))));
        }

        return entries;
    }
}
