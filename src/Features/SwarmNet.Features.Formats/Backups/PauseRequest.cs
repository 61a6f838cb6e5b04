namespace SwarmNet.Features.Deployments;

/// <summary>Asks the leader to keep services of a stack stopped for as long as the client renews its lease.</summary>
internal sealed record PauseRequest
{
    public const string ForBackup = "backup";
    public const string ForRestore = "restore";

    public static TimeSpan Lease => TimeSpan.FromSeconds(30);

    /// <summary>A word for <c>why</c>, such as "backup".</summary>
    public string Purpose { get; set; } = "";

    /// <summary>The services' names. The answer has those that were running.</summary>
    public List<string> Services { get; set; } = [];

    /// <summary>The volumes that the client needs unused. Nothing is stopped while a one-off command has one of them.</summary>
    public List<string> Volumes { get; set; } = [];
}

/// <summary>The stopped services of a stack that no operator has stopped.</summary>
internal sealed record StoppedServices
{
    public List<string> Paused { get; set; } = [];

    /// <summary>A restore has left them stopped, because they had finished.</summary>
    public List<string> Finished { get; set; } = [];

    /// <summary>A restore has stopped them, because its archive lacked them.</summary>
    public List<string> LeftOut { get; set; } = [];
}
