// `skein demo`, also `npm start`: runs a demo cluster of three peers and an example on this machine until Ctrl-C.

import { join } from 'node:path';
import { packageProgram } from '../../../runtime/index.ts';
import type { Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { runDemo } from '../demo/demo.ts';
import { pinnedPort } from '../demo/ports.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';
import { assertNotWindows } from '../../shell/windows.ts';

export const demoCommand: Command = {
  name: 'demo',
  aliases: ['first-flight'],
  summary: 'Run a demo cluster of three peers on this machine (npm start)',
  usage: '',
  flags: {
    'mesh-port': { value: 'N', help: 'first of three ports between peers (or SKEIN_MESH_PORT)' },
    zones: { value: '3', help: 'three zones of one peer each, instead of one of three' },
    'api-port': { value: 'N', help: 'first of three API ports (or SKEIN_API_PORT)' },
  },
  asksPeer: false,
  outputPolicy: 'ignore',
  examples: ['npm start', 'npm start -- --api-port 8443', 'npm start -- --zones 3'],
  run: ({ args, terminal }) => {
    assertNotWindows('The demo');
    expectNoArguments(args, 'This command takes only flags.');
    const zones = args.text('zones');
    if (zones !== undefined && zones !== '3') {
      throw wrongUsage(
        `--zones ${JSON.stringify(zones)} is not supported: use 3, or omit the flag for one zone.`,
      );
    }
    const { SKEIN_MESH_PORT, SKEIN_API_PORT, npm_lifecycle_event } = terminal.environment;
    return runDemo({
      // A peer cannot change its zone, so the single-zone and the multi-zone demo use separate directories.
      directory: join(terminal.directory, '.skein', ...(zones === undefined ? [] : ['zones'])),
      kubeconfig: join(terminal.directory, '.skein', 'kubeconfig'),
      hasZones: zones !== undefined,
      program: packageProgram('dist/program/skein.js'),
      // In a clone, `skein` is not on the PATH. `--no` keeps npx from installing an unrelated public package of that
      // name.
      skein: npm_lifecycle_event === 'start' ? 'npx --no skein' : 'skein',
      pinned: {
        mesh: pinnedPort('--mesh-port', args.text('mesh-port') ?? SKEIN_MESH_PORT),
        api: pinnedPort('--api-port', args.text('api-port') ?? SKEIN_API_PORT),
      },
      terminal,
    });
  },
};
