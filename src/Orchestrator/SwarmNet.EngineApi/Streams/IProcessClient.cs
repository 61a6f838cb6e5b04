using System.IO.Pipelines;

namespace SwarmNet.EngineApi.Streams;

/// <summary>The client of <c>exec</c> or <c>attach</c>. A stream that is disposed of without an end counts as broken.</summary>
internal interface IProcessClient : IDisposable
{
    /// <summary>What the client sends; completes when it has closed its half.</summary>
    PipeReader Input { get; }

    /// <summary>Whether it expects Docker's frames, which tell output from errors.</summary>
    bool IsFramed { get; }

    /// <summary>Sends output at the client's pace. False if the client is gone.</summary>
    ValueTask<bool> SendAsync(ReadOnlyMemory<byte> bytes);

    /// <summary>Tells the client how its stream has ended, and closes. Nobody may be reading the input, or sending.</summary>
    Task EndAsync(StreamEnd end);
}
