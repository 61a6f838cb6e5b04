using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Files;

namespace SwarmNet.Features.Diagnostics;

/// <summary>
/// Secrets and configs without data. None can be created so, but a manager of the first release empties its copy when it follows a
/// leader of the second. The damage is in one manager's copy of the store, so each manager has to be asked. Pure.
/// </summary>
public static class EmptyFiles
{
    /// <summary>The kind and name of each that no newer version has replaced, such as <c>secret db-password</c>.</summary>
    public static IEnumerable<string> In(StoreView view) =>
        StoredFile.All(view).Where(file => file.Data.IsEmpty && !file.IsSuperseded).Select(NameOf);

    /// <summary>How to restore one that <see cref="In"/> names.</summary>
    public static string Remedy(string kindAndName) => kindAndName.Split(' ', 2) is [var kind, var name]
        ? $"write its data again: `swarm {kind} update {name} FILE`"
        : "write its data again";

    /// <summary>Those that a service uses. Its new tasks wait for them.</summary>
    internal static IEnumerable<Reason> Of(StoreView view, Service service) =>
        from id in StoredFile.IdsIn(service.Spec.Task).Distinct()
        let file = StoredFile.Of(view.Secrets.Get(id)) ?? StoredFile.Of(view.Configs.Get(id))
        where file is { Data.IsEmpty: true }
        select new Reason(service.Spec.Annotations.Name, $"{NameOf(file)} has lost its data, so no new task starts", Remedy(NameOf(file)));

    private static string NameOf(StoredFile file) => $"{file.Kind} {file.Annotations.Name}";
}
