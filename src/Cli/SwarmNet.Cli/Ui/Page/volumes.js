// The volumes of all nodes. Nodes add up their files to answer, so they are asked once for each visit.
import { ask } from './api.js';
import { byId, h, note, show } from './dom.js';
import { linkTo, route } from './route.js';
import { nodes } from './swarm.js';
import { bytes, compare, number } from './words.js';

const volumesShown = 500;

/** @typedef {{ Name: string, Node: string, NodeID: string, Size?: number, Users: string[], Status: string }} Volume */
/** @typedef {{ Items: Volume[], Missing: { Node: string, Reason: string }[] }} Answer */

/** @type {{ answer?: Answer, problem?: string } | null} */
let visit = null;

export function drawVolumes() {
  if (route.view !== 'volumes') {
    visit = null;
    return;
  }
  if (!visit) {
    const own = visit = {};
    ask('api/volumes').then(answer => ({ answer }), error => ({ problem: error.message }))
      .then(outcome => Object.assign(own, outcome)).then(drawVolumes);
  }
  const { answer, problem } = visit;
  const all = (answer?.Items ?? []).filter(volume => [volume.Name, volume.Node, volume.Status, ...volume.Users]
    .some(text => text.toLowerCase().includes(route.filter))).sort((a, b) => compare(a.Name, b.Name));
  show(byId('volumes-view'),
    h('div', { class: 'heading' }, h('h2', {}, 'Volumes'), !answer && !problem && h('p', { class: 'dim' }, 'Asking the nodes…')),
    note('warn', problem),
    note('warn', answer?.Missing.slice(0, 3).map(({ Node, Reason }) => `${Node}: ${Reason}`).join('\n')),
    note('', all.length > volumesShown && `${volumesShown} of ${number(all.length)} are shown. The filter finds the others.`),
    all.length > 0 ? table(all.slice(0, volumesShown)) : answer && note('', 'No volumes.'));
}

/** @param {Volume[]} volumes */
const table = volumes => h('table', { class: 'card' },
  h('tr', {}, ['Volume', 'Node', 'Status', 'Size'].map(title => h('th', {}, title))),
  volumes.map(({ Name, Node, NodeID, Size = -1, Users, Status }) => h('tr', {},
    h('td', {}, Name, h('p', { class: 'dim' }, Users.join(', '))),
    h('td', {}, linkTo(nodes.get(NodeID)) ?? Node),
    h('td', {}, Status),
    h('td', {}, Size !== null && Size >= 0 && bytes(Size)))));
