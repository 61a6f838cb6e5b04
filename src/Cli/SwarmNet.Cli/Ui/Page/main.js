import { pause } from './api.js';
import { watchDenials } from './denials.js';
import './deploy.js';
import { byId, show } from './dom.js';
import { enter, leave } from './door.js';
import { follow } from './live.js';
import { drawMap } from './map.js';
import { drawPanel } from './panel.js';
import { address, readRoute, route, tab } from './route.js';
import { drawServices, drawSummary } from './summary.js';
import { caller, nodes, troubled } from './swarm.js';
import { drawTraffic } from './traffic.js';
import { drawVolumes } from './volumes.js';
import { sign } from './words.js';

const root = document.documentElement;
let isDue, isResting;

function draw() {
  readRoute();
  const views = { map: 'Map', traffic: 'Traffic', volumes: 'Volumes', deploy: caller.Role !== 'read-only' && 'Deploy' };
  if (!views[route.view]) route.view = 'map';
  show(byId('views'), Object.entries(views).map(([view, title]) => title && tab(title, `#${view}`, view === route.view)));
  Object.keys(views).forEach(view => byId(`${view}-view`).toggleAttribute('hidden', view !== route.view || !nodes.size));
  show(byId('who'), [caller.Name, caller.Role].filter(Boolean).join(' · '));
  show(document.querySelector('title'), troubled.size ? '(!) SwarmNet' : 'SwarmNet');
  drawServices();
  if (route.view === 'map') {
    drawSummary();
    drawMap();
  }
  drawTraffic();
  drawVolumes();
  drawPanel();
}

/** At once after a quiet time, else once a second: frames are most of what an open page costs. */
async function drawSoon() {
  isDue = true;
  while (isDue && !isResting) {
    draw();
    [isDue, isResting] = [false, true];
    await pause(1000);
    isResting = false;
  }
}

function switchTheme() {
  const isDark = root.dataset.theme ? root.dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  localStorage.setItem('theme', root.dataset.theme = isDark ? 'light' : 'dark');
}

function pressed(event) {
  if (event.target.matches('input, textarea') || event.ctrlKey || event.metaKey) return;
  if (event.key === 'Escape') location.hash = address();
  if (event.key === '/') {
    event.preventDefault();
    byId('filter').focus();
  }
}

root.dataset.theme = localStorage.getItem('theme') ?? '';
await enter();
byId('app').hidden = false;
byId('theme').addEventListener('click', switchTheme);
byId('leave').addEventListener('click', leave);
byId('filter').addEventListener('input', draw);
addEventListener('hashchange', draw);
addEventListener('keydown', pressed);
watchDenials(drawSoon);
follow(problem => {
  show(byId('stale'), problem);
  show(byId('pulse'), sign(problem ? 'busy' : 'ok'), problem ? 'stale' : 'live');
  byId('columns').classList.toggle('stale', problem !== '');
  drawSoon();
});
