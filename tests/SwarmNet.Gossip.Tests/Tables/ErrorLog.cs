using Microsoft.Extensions.Logging;

namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>The tables are delegates, and what those throw is only logged.</summary>
internal sealed class ErrorLog : ILogger
{
    private string? _first;

    public void Check() => Assert.That(_first, Is.Null);

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _first ??= exception?.ToString() ?? (logLevel >= LogLevel.Error ? formatter(state, null) : null);
}
