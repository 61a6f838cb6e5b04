// Long answers come over a WebSocket, so that they leave the browser's few connections to the changes. PageStream.cs has the messages.
import { session } from './api.js';

/**
 * Yields the bytes of a call's answer, the first time without any. It throws unless the answer has really ended.
 * @param {string} path
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<Uint8Array>}
 */
export async function* stream(path, signal) {
  signal.throwIfAborted();
  const socket = new WebSocket(`${location.origin.replace('http', 'ws')}/${path}`, ['terminal', session()]);
  socket.binaryType = 'arraybuffer';
  /** @type {(ArrayBuffer | string | null)[]} The answer's bytes, a failure's sentence, and null for the end. */
  const arrived = [];
  let wake = () => {};
  /** @param {ArrayBuffer | string | null} message */
  const add = message => {
    arrived.push(message);
    wake();
  };
  const abort = () => add('the page has ended it');
  socket.onmessage = ({ data }) => add(data);
  socket.onclose = ({ wasClean }) => add(wasClean ? null : 'swarm ui does not answer');
  signal.addEventListener('abort', abort);
  try {
    for (;;) {
      if (!arrived.length) await new Promise(resolve => { wake = () => resolve(null); });
      const message = arrived.shift();
      if (!(message instanceof ArrayBuffer)) {
        if (message == null) return;
        throw new Error(message);
      }
      yield new Uint8Array(message);
      if (socket.readyState === WebSocket.OPEN) socket.send('used');
    }
  } finally {
    signal.removeEventListener('abort', abort);
    socket.close();
  }
}
