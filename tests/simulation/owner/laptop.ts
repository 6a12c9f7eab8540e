// The owner's laptop: runs the real command line in virtual time, and checks that each command ends properly.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import type { CommandPorts } from '../../../cli/client/command-ports.ts';
import type { BuilderPorts } from '../../../cli/compose/build/builder.ts';
import type { SshPorts } from '../../../cli/machines/ssh.ts';
import { runProgram } from '../../../cli/program.ts';
import { withTimeout } from '../../../runtime/index.ts';
import { NAMESPACE } from './applications.ts';
import { createSimulatedApiTransport } from './simulated-api-transport.ts';
import type { OwnerWorld } from './world.ts';
import { recordCommand } from '../../command-coverage/command-log.ts';

const COMMAND_TIMEOUT_MS = 60_000;
/** An interrupted command may still wait for a response, from each peer of a zone. */
const INTERRUPT_TIMEOUT_MS = 100_000;
/** The API's status for a bug in a peer, and V8's messages for a bug in a command. */
const INTERNAL_ERROR =
  /Internal error|Cannot read properties|Cannot destructure|is not (a function|iterable|defined)/i;

export interface CommandResult {
  readonly isDone: boolean;
  /** Both streams. */
  readonly output: string;
}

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

export interface LaptopOptions {
  readonly programs?: Omit<SshPorts & BuilderPorts, keyof CommandPorts>;
  /** When the owner presses Ctrl-C in the next command. Default: after one minute. */
  readonly interruptAfterMs?: () => number;
}

/** `home` is an empty directory. */
export function openLaptop(
  world: OwnerWorld,
  home: string,
  { programs, interruptAfterMs = () => COMMAND_TIMEOUT_MS }: LaptopOptions = {},
): Laptop {
  const { clock, random } = world;
  const ports: CommandPorts = {
    ...programs,
    clock,
    random,
    createTransport: () => createSimulatedApiTransport(world),
  };
  for (const zone of world.zones.zones.keys())
    writeFileSync(join(home, zone), JSON.stringify(kubeconfigOf(world, zone)));
  let commandCount = 0;

  const run: Laptop['run'] = async (zone, line, input) => {
    commandCount++;
    let output = '';
    const print = (text: string): void => {
      output += text;
    };
    const stream = new Writable({
      write: (chunk: Buffer, _encoding, done) => {
        print(chunk.toString());
        done();
      },
    });
    const interrupt = new AbortController();
    const running = runProgram(line.split(' '), {
      out: print,
      err: print,
      input: Readable.from(input === undefined ? [] : [JSON.stringify(input)]),
      outStream: stream,
      errStream: stream,
      environment: { KUBECONFIG: join(home, zone) },
      directory: home,
      home,
      isRoot: false,
      isInteractive: false,
      interrupted: interrupt.signal,
      setOutputPolicy: () => undefined,
      ports,
    });
    const timeoutMs = interruptAfterMs();
    const ctrlC = clock.setTimer(timeoutMs, () => interrupt.abort());
    const exitCode = await withTimeout(clock, timeoutMs + INTERRUPT_TIMEOUT_MS, running);
    ctrlC.cancel();
    recordCommand(line.split(' '), exitCode);
    world.note(
      `${zone}$ skein ${line} => ${exitCode}\n${output.trimEnd().replace(/^/gm, '      ')}`,
    );
    if (exitCode === undefined) world.fail('hang', `skein ${line} does not end after Ctrl-C`);
    if (INTERNAL_ERROR.test(output))
      world.fail('internal', `skein ${line} printed: ${output.trim()}`);
    return { isDone: exitCode === 0, output };
  };

  return {
    run,
    skein: async (...args) => (await run(...args)).isDone,
    commandCount: () => commandCount,
  };
}
