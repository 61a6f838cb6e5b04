using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.Deployments;

/// <summary>
/// A stack whose volumes may be of two times. That follows from its <see cref="RestoreRecord"/>, which an earlier leader removes with its
/// next deployment. It ends with the user's choice, with a restore of those volumes, or when the replaced ones are gone.
/// </summary>
internal static class GivenUpRestores
{
    public static IEnumerable<(string Stack, MixedVolumes Volumes)> All(StoreView view) =>
        from record in RestoreRecord.All(view)
        let mixed = Of(view, record)
        where mixed is not null
        select (record.Stack, mixed);

    public static MixedVolumes? Of(StoreView view, string stack) => RestoreRecord.Of(view, stack) is { } record ? Of(view, record) : null;

    public static MixedVolumes? Of(StoreView view, RestoreRecord record) =>
        Recorded(record) is { } mixed && mixed.Changed().Any(name => VolumeCopy.Named(view, name).Count > 0) ? mixed : null;

    /// <summary>What the record says, whether or not the volumes still exist.</summary>
    public static MixedVolumes? Recorded(RestoreRecord record)
    {
        if (record.Status.State == RestoreState.Abandoned)
        {
            return IfGivenUp(record);
        }

        if (record.IsReplacing)
        {
            return record.MixedBefore;
        }

        var isRepaired = record.IsWhole || record.MixedBefore?.Names().Except(record.VolumeNames).Any() != true;
        return record.MixedInArchive ?? (isRepaired ? null : record.MixedBefore);
    }

    /// <summary>What a restore that takes this record's place begins with.</summary>
    public static MixedVolumes? LeftBy(StoreView view, RestoreRecord record) => record.IsReplacing ? IfGivenUp(record) : Of(view, record);

    /// <summary>Lets the stack's services start on the volumes as they are. Returns false if nothing kept them from that.</summary>
    public static bool Accept(StoreTransaction transaction, string stack)
    {
        if (RestoreRecord.Of(transaction.View, stack) is not { } record || Recorded(record) is null)
        {
            return false;
        }

        if (record.Status.State == RestoreState.Abandoned)
        {
            record.Remove(transaction);
            return true;
        }

        (record.MixedBefore, record.MixedInArchive) = (null, null);
        record.Store(transaction);
        return true;
    }

    public static Reason Explain(string stack, MixedVolumes mixed) => new($"stack {stack}", mixed.Describe(), MixedVolumes.Choices);

    public static ApiException Refusal(string stack, MixedVolumes mixed) =>
        new(423, $"stack {stack} {mixed.Describe()}: {MixedVolumes.Choices}") { Code = ErrorCode.RestoreUnfinished };

    private static MixedVolumes? IfGivenUp(RestoreRecord record)
    {
        var waiting = record.Status.Volumes.Where(volume => volume.Replaced is null).Select(volume => volume.Name).ToList();
        var own = new MixedVolumes
        {
            Replaced = [.. record.VolumeNames.Except(waiting)],
            Uncertain = waiting.FindAll(name => name == record.Unanswered),
            Untouched = waiting.FindAll(name => name != record.Unanswered),
        };
        return own.Changed().Any() ? record.MixedBefore?.Then(own) ?? own : record.MixedBefore;
    }
}
