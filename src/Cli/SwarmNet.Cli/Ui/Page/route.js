// What is looked at. It stands in the address as #view/id/tab, so that links, Back and bookmarks work. No address changes anything.
import { byId, h } from './dom.js';
import { services } from './swarm.js';
import { nameOf } from './words.js';

export const route = { view: 'map', id: '', tab: '', filter: '' };

export function readRoute() {
  const [view, id = '', tab = ''] = location.hash.slice(1).split('/');
  Object.assign(route, { view: ['traffic', 'volumes', 'deploy'].includes(view) ? view : 'map', id, tab, filter: byId('filter').value.trim().toLowerCase() });
}

export const address = (...parts) => `#${[route.view, ...parts].filter(Boolean).join('/')}`;

export const linkTo = item => item && h('a', { href: address(item.ID) }, nameOf(item));

export const tab = (title, href, isCurrent) => h('a', { href, 'aria-current': isCurrent && 'page' }, title);

export function matches(item) {
  if (!route.filter) return true;
  const service = services.get(item.Service) ?? item;
  return item.ID === route.filter || [nameOf(item), service.Image, service.Stack, item.State, item.Role, item.Availability, item.Addr, item.Trouble && 'trouble']
    .some(text => text?.toLowerCase().includes(route.filter));
}
