// A service's updates, newest first.
import { poll } from './api.js';
import { h, note, show } from './dom.js';
import { count, moment, shortImage, sign } from './words.js';

export function timeline(body, service, signal) {
  poll(`api/history/${service.ID}`, signal,
    entries => show(body, h('ol', { class: 'timeline', 'data-empty': 'No change has been recorded.' }, entries.map((each, i) => entry(each, entries[i - 1])).reverse())),
    error => show(body, note('warn', error.message)));
}

function entry({ Kind, At, EndedAt, State, Message, Image, Replicas, Changes }, before) {
  const seconds = EndedAt ? Math.round((new Date(EndedAt) - new Date(At)) / 1000) : 0;
  const from = old => old == null ? '' : `${old} → `;
  return h('li', {},
    sign(/paused|failed/.test(State) ? 'bad' : /updating|started/.test(State) ? 'busy' : /completed|^$/.test(State) ? 'ok' : 'off'),
    h('p', {}, h('b', {}, Kind), ' ', State && h('span', { class: 'tag' }, State.replace('_', ' '))),
    h('p', { class: 'dim' }, moment(At), seconds > 0 && `, took ${seconds} s`),
    Image !== before?.Image && h('p', {}, h('code', {}, from(before && shortImage(before.Image)), shortImage(Image))),
    Replicas != null && Replicas !== before?.Replicas && h('p', {}, from(before?.Replicas), count(Replicas, 'replica')),
    Kind !== 'scaled' && Changes?.length > 0 && h('p', {}, `Changed: ${Changes.join(', ')}`),
    Message && h('p', { class: 'dim' }, Message));
}
