// Prepares the relay process (`main.ts`). While the peer runs, only a shell waits to start it.
//
//   RUN/ID    a link to the log of each running container
//
// Each run of the peer has a directory of its own. Removing that ends the relay process of the run.

import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { packageProgram } from '../../../../../runtime/index.ts';
import type { ContainerStatus } from '../../driver/container-driver.ts';
import { launchAfterExit } from '../../keeper/detached-program.ts';
import type { EngineTable } from '../engine-table.ts';

const PROGRAM = 'dist/program/output-relay.js';

export interface StandbyRelayOptions {
  readonly directory: string;
  readonly socket: string;
  readonly stateDirectory: string;
  readonly responseTimeoutMs: number;
  readonly table: Pick<EngineTable, 'containers' | 'watch'>;
  readonly onError: (error: Error) => void;
}

/** Takes over from the relay process of an earlier run. Returns a function that hands over before this process ends. */
export function prepareStandbyRelay(options: StandbyRelayOptions): () => void {
  const { socket, stateDirectory, responseTimeoutMs, table, onError } = options;
  rmSync(options.directory, { recursive: true, force: true });
  mkdirSync(options.directory, { recursive: true, mode: 0o700 });
  const directory = mkdtempSync(join(options.directory, 'run-'));
  const record = ({ id, state, logPath }: ContainerStatus): void => {
    try {
      if (state === 'running') symlinkSync(logPath, join(directory, id));
      else rmSync(join(directory, id), { force: true });
    } catch (error) {
      onError(error as Error);
    }
  };
  for (const { status } of table.containers()) record(status);
  const unwatch = table.watch(record);
  const launch = launchAfterExit({
    what: 'relay',
    program: packageProgram(PROGRAM),
    words: [socket, stateDirectory, String(responseTimeoutMs)],
    directory,
  });
  return () => {
    unwatch();
    launch();
  };
}
