// xterm.js on a WebSocket. Binary messages are the terminal's bytes; the text ones are described in PageTerminal.cs.
import { session } from './api.js';
import { FitAddon } from './xterm/addon-fit.mjs';
import { Terminal } from './xterm/xterm.mjs';

window.connect = (taskId, leaveKeyboard) => {
  const [terminal, fit] = [new Terminal({ fontSize: 13, fontFamily: 'ui-monospace, Menlo, Consolas, monospace' }), new FitAddon()];
  terminal.loadAddon(fit);
  terminal.open(document.querySelector('main'));
  fit.fit();

  // A browser lets a WebSocket have no header of ours, and addresses get logged: the session goes as a subprotocol.
  const socket = new WebSocket(`${location.origin.replace('http', 'ws')}/api/terminal/${taskId}`, ['terminal', session()]);
  const send = data => socket.readyState === WebSocket.OPEN && socket.send(data);
  const sendSize = () => send(`size ${terminal.rows} ${terminal.cols}`);
  socket.binaryType = 'arraybuffer';
  socket.onopen = sendSize;
  socket.onmessage = ({ data }) => terminal.write(new Uint8Array(data), () => send('shown'));
  socket.onclose = ({ wasClean }) => terminal.write(`\r\n[${wasClean ? 'ended' : 'connection lost'}]`);
  terminal.onData(text => send(new TextEncoder().encode(text)));
  terminal.onResize(sendSize);
  terminal.attachCustomKeyEventHandler(event => {
    const isLeaving = event.shiftKey && event.key === 'Escape';
    if (isLeaving) leaveKeyboard();
    return !isLeaving;
  });
  addEventListener('resize', () => fit.fit());
  terminal.focus();
};
