namespace SwarmNet.Raft;

/// <summary>Answers the calls that come on a connection.</summary>
internal static class CallServer
{
    // More wait in the connection. A call takes one more of them for each so many bytes: 64 MiB together.
    private const int Slots = 1024;
    private const int SlotBytes = 64 << 10;

    /// <summary>Runs until the connection ends, and throws why. Calls that are under way then go on, unanswered.</summary>
    public static async Task ServeAsync(Stream stream, Func<CallKind, byte[], ValueTask<byte[]>> serve, int maxCommandBytes)
    {
        // Without wait handles: nothing to dispose.
        SemaphoreSlim slots = new(Slots);
        SemaphoreSlim writing = new(1);
        while (true)
        {
            CallFrame question = await CallFrame.ReadAsync(stream, maxCommandBytes, CancellationToken.None).ConfigureAwait(false);
            int taken = Math.Min(Slots, 1 + (question.Body.Length / SlotBytes));
            for (int i = 0; i < taken; i++)
            {
                await slots.WaitAsync().ConfigureAwait(false);
            }

            _ = AnswerAsync(question, taken);
        }

        async Task AnswerAsync(CallFrame question, int taken)
        {
            CallFrame answer;
            try
            {
                answer = new CallFrame(question.Number, CallKind.Done, await serve(question.Kind, question.Body).ConfigureAwait(false));
            }
            catch (Exception exception)
            {
                answer = CallFrame.Failure(question.Number, exception);
            }

            await writing.WaitAsync().ConfigureAwait(false);
            try
            {
                await stream.WriteAsync(answer.ToBytes()).ConfigureAwait(false);
            }
            catch (Exception)
            {
                // The connection has ended: the reading says so.
            }

            writing.Release();
            slots.Release(taken);
        }
    }
}
