using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.StackBackups;

/// <summary>A stack's data that none of its services has now, such as that of a one-off command or of a removed service. Pure.</summary>
internal sealed class UnusedVolumes
{
    // Each holds a connection during a backup.
    private const int MaxReadable = 50;

    private readonly StackState _stack;
    private readonly HashSet<string> _stackNames;
    private readonly HashSet<string> _recorded;

    public UnusedVolumes(StackState stack, ProjectInventory inventory)
    {
        var used = inventory.Used;
        _stack = stack;
        _recorded = [.. inventory.Recorded, .. inventory.Restored];
        _stackNames =
        [
            stack.Name,
            .. stack.View.Services.All.Select(service => StackState.NameOf(service.Spec)).OfType<string>(),
            .. DeploymentRecords.All(stack.View).Select(record => record.Stack),
        ];

        var copies = VolumeCopy.Where(stack.View, volume => !used.Included.ContainsKey(volume.Name) && !used.Gaps.ContainsKey(volume.Name));
        foreach (var namesakes in copies.Where(HasData).GroupBy(copy => copy.Name))
        {
            if (OwnerOf(namesakes.Key) != stack.Name && !namesakes.Any(IsProven))
            {
                continue;
            }

            if ((ObstacleOf(namesakes.First()) ?? used.ObstacleOf([.. namesakes])) is { } obstacle)
            {
                LeftOut.Add(namesakes.Key, obstacle);
            }
            else if (Readable.Count == MaxReadable)
            {
                LeftOut.Add(namesakes.Key, $"a backup takes at most {MaxReadable} volumes that no service uses");
            }
            else
            {
                Readable.Add(namesakes.Key, namesakes.First());
            }
        }

        var outside = inventory.WrittenOutside.Where(one => stack.Find(one.Service) is null && !used.Gaps.ContainsKey(one.Source));
        foreach (var (service, source) in outside)
        {
            LeftOut.TryAdd(source, $"{service} wrote to it, and it is outside the daemon's folder");
        }
    }

    public SortedDictionary<string, VolumeCopy> Readable { get; } = new(StringComparer.Ordinal);

    /// <summary>Why a backup cannot include a volume or a path. None of these fails it.</summary>
    public SortedDictionary<string, string> LeftOut { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether more than its name says that a volume is the stack's.</summary>
    public bool IsProven(VolumeCopy copy) => _recorded.Contains(copy.Name) || copy.Volume.Users.Any(IsOwnSlot);

    /// <summary>Standby copies and replaced ones have other names than their stamps, and are versions of another volume.</summary>
    private static bool HasData(VolumeCopy copy) => SetAsideNames.Matches(copy.Name)
        || (copy.Volume is { IsReleased: false, IsBlank: false } && (copy.Volume.Stamp?.Name ?? copy.Name) == copy.Name
            && !copy.Name.Contains(".replaced-", StringComparison.Ordinal));

    /// <summary>The name <c>shop_test_db</c> belongs to the stack <c>shop_test</c> if there is one, and else to <c>shop</c>.</summary>
    private string? OwnerOf(string name) =>
        _stackNames.Where(stack => name.StartsWith(stack + "_", StringComparison.Ordinal)).MaxBy(stack => stack.Length);

    private bool IsOwnSlot(string slot)
    {
        var service = _stack.View.Services.FindByName(slot[..Math.Max(slot.LastIndexOf('.'), 0)]);
        return (service is null ? OwnerOf(slot) : StackState.NameOf(service.Spec)) == _stack.Name;
    }

    private string? ObstacleOf(VolumeCopy copy)
    {
        if (SetAsideNames.Matches(copy.Name))
        {
            return "it was set aside";
        }

        var isShared = !copy.Volume.Users.All(IsOwnSlot) || _stack.View.Services.All.Any(service =>
            StackState.NameOf(service.Spec) != _stack.Name && StackMounts.VolumesOf(_stack.View, service).Contains(copy.Name));
        return isShared ? "only services outside the stack use it now" : null;
    }
}
