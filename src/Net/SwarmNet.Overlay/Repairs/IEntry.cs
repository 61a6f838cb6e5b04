namespace SwarmNet.Overlay.Repairs;

/// <summary>An entry of a table in the kernel, key and value. Reports call it by its <see cref="object.ToString"/>.</summary>
internal interface IEntry<TSelf>
{
    /// <summary>Equal are those of which the kernel keeps one: writing the second replaces the first.</summary>
    static abstract IEqualityComparer<TSelf> ByKey { get; }

    /// <summary>From 0. An entry may rely on those of lower layers: it comes after them and goes before them.</summary>
    int Layer { get; }

    /// <summary>Whether this one, as observed, will do for the wanted one of its key.</summary>
    bool Satisfies(TSelf wanted);
}
