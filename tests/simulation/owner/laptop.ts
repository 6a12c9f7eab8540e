// A laptop that has an administrator's kubeconfig for each zone, with all of that zone's machines.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NAMESPACE } from './applications.ts';
import { runCommandProcess, type CommandResult, type ProcessOptions } from './command-process.ts';
import type { OwnerWorld } from './world.ts';

const COMMAND_TIMEOUT_MS = 60_000;

export interface Laptop {
  /** Runs `skein LINE` against a zone, with `input` as JSON on standard input. */
  readonly run: (zone: string, line: string, input?: object) => Promise<CommandResult>;
  /** As `run`, and resolves with whether the command succeeded. */
  readonly skein: (zone: string, line: string, input?: object) => Promise<boolean>;
  readonly commandCount: () => number;
}

/** A context for each machine of the zone, so that a command tries the next peer if one is down. */
function kubeconfigOf({ machines }: OwnerWorld, zone: string): object {
  const names = machines
    .filter((machine) => machine.zone === zone)
    .map(({ member }) => member.name);
  const authority = Buffer.from(zone).toString('base64');
  return {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': names[0],
    clusters: names.map((name) => ({
      name,
      cluster: { server: `https://${name}.test:7443`, 'certificate-authority-data': authority },
    })),
    users: [{ name: 'admin', user: {} }],
    contexts: names.map((name) => ({
      name,
      context: { cluster: name, user: 'admin', namespace: NAMESPACE },
    })),
  };
}

export interface LaptopOptions extends Pick<
  ProcessOptions,
  'authenticate' | 'builder' | 'connections' | 'isQuiet' | 'latencyMs'
> {
  /** When the owner presses Ctrl-C in the next command. Default: after one minute. */
  readonly interruptAfterMs?: () => number;
  /** What the owner types in the next command. Default: it has no terminal. */
  readonly typed?: () => ProcessOptions['typed'];
}

/** `home` is an empty directory. */
export function openLaptop(
  world: OwnerWorld,
  home: string,
  { interruptAfterMs = () => COMMAND_TIMEOUT_MS, typed, ...options }: LaptopOptions = {},
): Laptop {
  for (const zone of world.zones.zones.keys())
    writeFileSync(join(home, zone), JSON.stringify(kubeconfigOf(world, zone)));
  let commandCount = 0;

  const run: Laptop['run'] = (zone, line, input) => {
    commandCount++;
    return runCommandProcess(world, line, {
      ...options,
      prompt: zone,
      home,
      environment: { KUBECONFIG: join(home, zone) },
      input,
      typed: typed?.(),
      interruptAfterMs: interruptAfterMs(),
    });
  };

  return {
    run,
    skein: async (...args) => (await run(...args)).isDone,
    commandCount: () => commandCount,
  };
}
