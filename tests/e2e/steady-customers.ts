// Clients that keep calling a Service by every route and record each result, to measure the effect of a machine going
// down.

import { readFileSync } from 'node:fs';

/**
 * A script for `node -e`. Its arguments are the results file, the request timeout, and the targets as
 * `NAME=HOST:PORT=HOST HEADER`. It calls each target over new and keep-alive connections. If a keep-alive connection
 * closes before a response begins, the request is resent, as browsers and libraries do, and is not a failure.
 */
export const CUSTOMER = `
const { appendFileSync } = require('node:fs');
const { Agent, request } = require('node:http');
const [file, limit, ...targets] = process.argv.slice(1);
const once = (host, port, header, agent) => new Promise((settle) => {
  const asked = request({ host, port, agent, headers: { host: header || host }, timeout: Number(limit) }, (answer) => {
    answer.on('error', (error) => settle(error.code)).resume();
    answer.on('end', () => settle(answer.statusCode === 200 ? '' : String(answer.statusCode)));
  });
  // Whoever waits for a machine that has lost its memory hears of that.
  asked.on('socket', (socket) => socket.setKeepAlive(true, 1000));
  asked.on('timeout', () => asked.destroy(Object.assign(new Error(), { code: 'SILENCE' })));
  asked.on('error', ({ code }) => settle(asked.reusedSocket && code !== 'SILENCE' ? 'again' : code)).end();
});
const press = async (target, agent) => {
  const [name, place, header] = target.split('=');
  const [host, port] = place.split(':');
  for (;;) {
    const at = Date.now();
    let why = 'again';
    while (why === 'again') why = await once(host, port, header, agent);
    const note = { way: name + (agent ? ', kept' : ''), at, tookMs: Date.now() - at, why };
    appendFileSync(file, JSON.stringify(note) + '\\n');
    await new Promise((resume) => setTimeout(resume, 50));
  }
};
for (const target of targets) {
  press(target, false);
  press(target, new Agent({ keepAlive: true, maxSockets: 1 }));
}`;

export interface Note {
  readonly way: string;
  readonly at: number;
  readonly tookMs: number;
  /** '' for a good answer. */
  readonly why: string;
}

export const notesIn = (file: string): readonly Note[] =>
  readFileSync(file, 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Note);
