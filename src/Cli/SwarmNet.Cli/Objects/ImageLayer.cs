namespace SwarmNet.Cli.Objects;

/// <summary>A step of an image's history. <c>Created</c> is in Unix seconds.</summary>
internal sealed record ImageLayer(string Id, long Created, string CreatedBy, long Size, string Comment);
