// How things are called, ordered and judged, the same in every view.
import { h } from './dom.js';
import { nodes, services } from './swarm.js';

const numbers = new Intl.NumberFormat('en');
const times = new Intl.DateTimeFormat('en', { timeStyle: 'medium', hourCycle: 'h23' });
const signs = { ok: ['✓', 'fine'], busy: ['', 'changing'], off: ['–', 'idle'], bad: ['!', 'trouble'] };

export const compare = (a, b) => a < b ? -1 : +(a > b);
export const number = value => numbers.format(value);
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? '' : 's'}`;
export const clock = time => times.format(new Date(time));
export const moment = time => `${new Date(time).toLocaleDateString('en', { dateStyle: 'medium' })}, ${clock(time)}`;
/** @param {number} size */
export function bytes(size) {
  const power = Math.min(Math.floor(Math.log2(Math.max(size, 1)) / 10), 4);
  return `${(size / 1024 ** power).toFixed(Math.sign(power))} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

export const shortImage = image => image.replace(/@sha256:(\w{12})\w+/, '@$1');

export const withCommands = text => text.split('`').map((part, i) => i % 2 ? h('code', {}, part) : part);

/** A job, or a service whose tasks have all completed and are not restarted. */
export const runsToCompletion = service => service.Mode.endsWith('job') || (service.Completed > 0 && service.Completed >= service.Desired);

/** Of a service: how many tasks are where they should be. */
export const progress = service => runsToCompletion(service) ? `${service.Completed} done` : `${service.Running}/${service.Desired}`;

/** A task is starting until its health check passes. */
export const hasProcess = task => ['starting', 'running'].includes(task.State);

export const nameOf = item => item.kind !== 'task' ? item.Name || item.ID
  : `${services.get(item.Service)?.Name ?? 'task'}.${item.Slot || item.ID.slice(0, 5)}`;

// node2 before node10. A key that is made once is much cheaper than a collator.
const sortKey = item => item.sortKey ??= nameOf(item).toLowerCase().replace(/\d+/g, digits => digits.padStart(10, '0'));

export const troublesFirst = (a, b) => !a.Trouble - !b.Trouble || compare(sortKey(a), sortKey(b));

/** A node that is down reports nothing, so its tasks may do anything. */
const isUnheard = task => Boolean(task.Node) && nodes.get(task.Node)?.State !== 'ready';

export const stateOf = task => task.isGone ? 'ended' : isUnheard(task) ? `unknown (was ${task.State})` : task.State;

/** Nothing is wrong with the service, and it lacks no task. */
export const isFine = service => !service.Trouble && (runsToCompletion(service) || service.Running >= service.Desired);

/** One of ok, busy, off, bad. */
export function health(item) {
  if (item.Trouble) return 'bad';
  if (item.kind === 'node') return item.State !== 'ready' ? 'busy' : item.Availability === 'active' ? 'ok' : 'off';
  if (item.kind === 'task' && isUnheard(item)) return 'off';
  if (item.kind === 'task') return ['shutdown', 'remove'].includes(item.Desired) || item.State === 'complete' ? 'off' : item.State === 'running' ? 'ok' : 'busy';
  if (runsToCompletion(item)) return item.Running ? 'busy' : 'off';
  return item.Running !== item.Desired || ['updating', 'rollback_started'].includes(item.Update) ? 'busy' : item.Desired ? 'ok' : 'off';
}

/** Health by shape and word as well as by colour. */
export const sign = state => h('span', { class: `sign ${state}`, role: 'img', 'aria-label': signs[state][1] }, signs[state][0]);
