// The relay process: takes the peer's place in `output-relay.ts` from the end of the peer until another has reached the
// engine. It is started in the directory of its files as `output-relay.js SOCKET STATE-DIRECTORY TIMEOUT-MS`.

import { existsSync, readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { logToStandardError } from '../../keeper/stray-errors.ts';
import { call } from '../small-cri-call.ts';
import { pipeDirectory, startOutputRelay, type RelayedContainer } from './output-relay.ts';

const CHECK_INTERVAL_MS = 250;

const [socket = '', stateDirectory = '', timeoutMs] = process.argv.slice(2);
const directory = process.cwd();

const containers: readonly RelayedContainer[] = readdirSync(directory, { withFileTypes: true })
  .filter((entry) => entry.isSymbolicLink())
  .map(({ name }) => ({ id: name, logPath: readlinkSync(join(directory, name)) }));
const withPipes = (): readonly RelayedContainer[] =>
  containers.filter(({ id }) => existsSync(pipeDirectory(stateDirectory, id)));

async function relayWhileEngineIsDown(): Promise<void> {
  let stopRelay: (() => void) | undefined;
  while (existsSync(directory) && withPipes().length > 0) {
    if (await call(socket, 'Version', [], Number(timeoutMs))) {
      stopRelay?.();
      stopRelay = undefined;
    } else stopRelay ??= startOutputRelay(stateDirectory, withPipes(), logToStandardError);
    await pause(CHECK_INTERVAL_MS);
  }
  stopRelay?.();
}

void relayWhileEngineIsDown();
