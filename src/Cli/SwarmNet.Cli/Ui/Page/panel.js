// The details of the chosen node, service or task. A tab is a function (body, item, signal) that may return one to be called when the swarm changes.
import { byId, h, note, show } from './dom.js';
import { logs } from './logs.js';
import { overview } from './overview.js';
import { address, route, tab } from './route.js';
import { terminal } from './shell.js';
import { find, mayOperate } from './swarm.js';
import { timeline } from './timeline.js';
import { health, nameOf, sign } from './words.js';

const panel = byId('panel');
let open, opener;

const tabsOf = item => [
  { key: '', title: 'Overview', start: overview },
  item.kind === 'service' && { key: 'history', title: 'History', start: timeline },
  item.kind !== 'node' && { key: 'logs', title: 'Logs', start: logs },
  item.kind !== 'node' && mayOperate() && { key: 'terminal', title: 'Terminal', start: terminal },
].filter(Boolean);

export function drawPanel() {
  // A task that fails leaves the map just when somebody reads about it.
  const current = find(route.id);
  const item = current ?? (open?.item.ID === route.id ? open.item : null);
  if (!item) {
    if (open) close();
    return;
  }

  const tabs = tabsOf(item);
  const chosen = tabs.find(({ key }) => key === route.tab) ?? tabs[0];
  if (open?.item.ID !== item.ID || open.key !== chosen.key) start(item, chosen);
  open.item = item;
  show(panel.firstChild,
    h('div', { class: 'row' }, sign(current ? health(item) : 'off'), h('h2', { class: 'name' }, nameOf(item)), h('span', { class: 'tag' }, item.kind),
      h('a', { class: 'close', href: address(), 'aria-label': 'Close', title: 'Close (Esc)' }, '×')),
    h('nav', { class: 'tabs', 'aria-label': 'Details' }, tabs.map(each => tab(each.title, address(item.ID, each.key), each === chosen))),
    !current && note('warn', `This ${item.kind} has ${item.kind === 'task' ? 'ended' : 'been removed'}.`));
  open.update?.(current ?? { ...item, isGone: true });
}

function start(item, chosen) {
  if (!panel.contains(document.activeElement)) opener = document.activeElement;
  open?.ending.abort();
  const [body, ending] = [h('div', { class: 'body stack' }), new AbortController()];
  panel.replaceChildren(h('div', {}), body);
  panel.dataset.tab = chosen.key;
  panel.hidden = false;
  panel.focus();
  open = { key: chosen.key, ending, update: chosen.start(body, item, ending.signal) };
}

function close() {
  open.ending.abort();
  open = null;
  panel.hidden = true;
  panel.replaceChildren();
  opener?.focus({ preventScroll: true });
}
