// Runs in the clients' network namespace. Polls an address until the expected server answers, and then reports that.

import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

export interface Awaited {
  readonly host: string;
  readonly port: number;
  /** What the server says to everybody. */
  readonly answer: string;
}

const PACE_MS = 1;
/** A short timeout, so that a dropped packet does not cost TCP's one-second retransmission delay. */
const PATIENCE_MS = 50;

async function answerAt({ host, port }: Awaited): Promise<string> {
  const socket = connect({ host, port, timeout: PATIENCE_MS });
  let said = '';
  socket.on('timeout', () => socket.destroy());
  socket.on('data', (data) => (said += String(data)));
  await once(socket, 'close').catch(() => undefined);
  return said;
}

async function untilAnswered(awaited: Awaited): Promise<void> {
  while ((await answerAt(awaited)) !== awaited.answer) await delay(PACE_MS);
  process.send!('answered');
}

process.on('message', (awaited: Awaited) => void untilAnswered(awaited));
process.on('disconnect', () => process.exit(0));
process.send!('ready');
