// Follows the event stream while the page is visible, and comes back after whatever has ended it.
import { ask, pause, visible } from './api.js';
import { stream } from './stream.js';
import { apply, caller } from './swarm.js';
import { clock } from './words.js';

/** The manager sends an event every 10 s, if only an empty one. */
const silenceMilliseconds = 25000;

/** Calls `changed(problem)` after each event and each loss; the problem is '' while what is shown is current. */
export async function follow(changed) {
  let heard, connection, watchdog;
  let failures = 0;
  const expectMore = () => {
    clearTimeout(watchdog);
    watchdog = setTimeout(() => connection.abort(), silenceMilliseconds);
  };
  document.addEventListener('visibilitychange', () => document.hidden && connection?.abort());
  for (;;) {
    await visible();
    const { signal } = connection = new AbortController();
    let reason = 'the connection has ended';
    try {
      expectMore();
      Object.assign(caller, await ask('api/whoami', { signal }));
      for await (const line of lines(stream('api/live', signal), expectMore)) {
        heard = new Date();
        if (!line.startsWith('data:')) continue;
        const event = JSON.parse(line.slice(5));
        failures = 0;
        apply(event);
        changed(event.Problem ? `This may be out of date: ${event.Problem}` : '');
      }
    } catch (error) {
      reason = document.hidden ? 'paused while hidden' : signal.aborted ? 'the manager is silent' : error.message;
    }
    connection.abort();
    changed(`${heard ? `This is the swarm as of ${clock(heard)}. Reconnecting` : 'Connecting'}: ${reason}`);
    await pause(Math.min(500 * 2 ** failures++, 5000));
  }
}

async function* lines(chunks, received) {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of chunks) {
    received();
    const parts = decoder.decode(chunk, { stream: true }).split('\n');
    parts[0] = rest + parts[0];
    rest = parts.pop();
    yield* parts;
  }
}
