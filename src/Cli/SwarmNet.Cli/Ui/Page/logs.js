// Followed logs. What a container writes is bounded here: the lines kept, their length, and how often they are drawn.
import { pause, visible } from './api.js';
import { h, note, show } from './dom.js';
import { stream } from './stream.js';
import { find, tasks } from './swarm.js';
import { clock, nameOf } from './words.js';

const linesKept = 1000;
const lineLength = 4000;
const headerBytes = 8;
const retryMilliseconds = 4000;

export function logs(body, item, signal) {
  const [view, state] = [h('div', { class: 'log', role: 'log', tabindex: 0, 'data-empty': 'Nothing has been written yet.' }), h('div', {})];
  body.append(view, state);
  follow();

  // Each connection starts with the last lines again, so they replace those that are shown.
  async function follow() {
    while (!signal.aborted) {
      const outcome = await read().then(() => note('', 'The log has ended.'), error => note('warn', `Reconnecting: ${error.message}`));
      show(state, outcome);
      const current = find(item.ID);
      if (!current || ['complete', 'failed', 'shutdown'].includes(current.State)) return;
      await pause(retryMilliseconds);
      await visible();
    }
  }

  async function read() {
    let isFirst = true;
    for await (const batch of lines(stream(`api/logs/${item.kind}/${item.ID}`, signal))) {
      const isAtEnd = view.scrollHeight - view.scrollTop - view.clientHeight < 40;
      show(state);
      if (isFirst && batch.length) view.replaceChildren();
      isFirst &&= !batch.length;
      view.append(...batch.slice(-linesKept).map(text => line(text, item)));
      [...view.children].slice(0, -linesKept).forEach(old => old.remove());
      if (isAtEnd) view.scrollTop = view.scrollHeight;
      await pause(50);
      await visible();
    }
  }
}

function line(text, item) {
  const [, time, id, message = text] = text.match(/^(\S+) \S*com\.docker\.swarm\.task\.id=(\w+)\S* (.*)/s) ?? [];
  return h('p', {},
    Date.parse(time) > 0 && h('span', { class: 'dim' }, clock(time), ' '),
    id && item.kind === 'service' && h('b', {}, tasks.has(id) ? nameOf(tasks.get(id)) : id.slice(0, 12), ' '),
    message.slice(0, lineLength).replace(/\x1b\[[\d;?]*[A-Za-z]|[\0-\x08\n-\x1f]/g, ''), message.length > lineLength && '…');
}

/** Batches of lines: each in one of Docker's frames (stream 1 to 3, three zeros, length), or bare where the container has a terminal. */
async function* lines(chunks) {
  const decoder = new TextDecoder();
  let rest = new Uint8Array();
  let isFramed;
  for await (const chunk of chunks) {
    const joined = new Uint8Array(rest.length + chunk.length);
    joined.set(rest);
    joined.set(chunk, rest.length);
    rest = joined;
    if (rest.length) isFramed ??= rest[0] <= 3;
    const batch = [];
    for (let end; (end = isFramed ? frameEnd(rest) : lineEnd(rest)) && end <= rest.length; rest = rest.subarray(end)) {
      batch.push(decoder.decode(rest.subarray(isFramed ? headerBytes : 0, end)));
    }
    yield batch;
  }
}

const frameEnd = bytes => bytes.length >= headerBytes && headerBytes + new DataView(bytes.buffer, bytes.byteOffset).getUint32(4);

const lineEnd = bytes => bytes.indexOf(10) + 1 || Math.max(bytes.length, lineLength);
