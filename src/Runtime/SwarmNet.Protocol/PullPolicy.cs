namespace SwarmNet.Protocol;

/// <summary>When a node asks the registry for a task's image. An image that is named by digest and is on the node is never asked for.</summary>
public enum PullPolicy
{
    /// <summary>When it is missing, or came from a registry by a tag; then the one on the node serves if the pull fails.</summary>
    Default,

    /// <summary>For every task, which fails if the pull fails.</summary>
    Always,

    /// <summary>Only when it is missing.</summary>
    Missing,

    /// <summary>Never: the task fails if it is missing.</summary>
    Never,
}
