// A site of simulated, installed machines, with a laptop that has a Compose project whose database keeps writing.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { charterOf } from '../../../../actors/objects/federation/charter.ts';
import type { NotifyReceiver } from '../../../../actors/zone/health/receivers/receiver.ts';
import { ok } from '../../../../runtime/index.ts';
import type { Member } from '../../cluster.ts';
import { raiseZones, type TiedZones } from '../../federated-zones.ts';
import { MOUNT_PATH, NAMESPACE } from '../applications.ts';
import { openLaptop } from '../laptop.ts';
import { createWorld, type OwnerWorld } from '../world.ts';
import { watchDatabase, type Database } from './database.ts';
import { createInstaller } from './simulated-installer.ts';
import { admitMembers } from './host-resources.ts';
import { createInstalledMachines, zoneOf, type InstalledMachines } from './installed-machines.ts';
import {
  createSimulatedRegistry,
  simulatedBuilder,
  type SimulatedRegistry,
} from './simulated-registry.ts';
import { createSimulatedSsh } from './simulated-ssh.ts';

const COMMAND_TIMEOUT_MS = 600_000;
const SETTLE_TIMEOUT_SECONDS = 180;

const COMPOSE_FILE = `name: ${NAMESPACE}
services:
  db:
    image: registry.test/db:1
    restart: always
    volumes: [data:${MOUNT_PATH}]
  web:
    build: .
    restart: always
    depends_on: [db]
volumes:
  data:
    x-skein: { size: 1Gi }
`;

export interface CommandOptions {
  /** Default: the first zone. */
  readonly zone?: string;
  /** When the owner presses Ctrl-C. */
  readonly interruptAfterMs?: number;
  /** The lines that the owner types at a terminal. */
  readonly typed?: readonly string[];
}

export interface Site {
  readonly world: OwnerWorld;
  readonly machines: InstalledMachines;
  readonly registry: SimulatedRegistry;
  readonly member: (name: string | undefined) => Member;
  readonly database: Database & { readonly expectWriting: () => Promise<void> };
  /** The receiver of each alert notification so far, as JSON. */
  readonly notifications: readonly string[];
  /** Their contents, as JSON. */
  readonly notices: readonly string[];
  /** Resolves with the output. Fails the test unless the command succeeds. */
  readonly skein: (line: string, options?: CommandOptions) => Promise<string>;
  /** Resolves with the output. Fails the test if the command succeeds. */
  readonly skeinFails: (line: string, options?: CommandOptions) => Promise<string>;
  /** The project's folder. */
  readonly home: string;
  /** Writes a file into that folder. */
  readonly write: (name: string, text: string) => void;
}

function createSite(
  world: OwnerWorld,
  machines: InstalledMachines,
  home: string,
): Omit<Site, 'notifications' | 'notices' | 'registry'> {
  const [firstZone = ''] = world.zones.zones.keys();
  let next: CommandOptions = {};
  const root = openLaptop(world, home);
  const install = createInstaller(world, new Map());
  const laptop = openLaptop(world, home, {
    builder: simulatedBuilder,
    connections: createSimulatedSsh(world, { machines, root, install }),
    interruptAfterMs: () => next.interruptAfterMs ?? COMMAND_TIMEOUT_MS,
    typed: () => next.typed,
  });
  const database = watchDatabase(world, machines);
  const expecting =
    (success: boolean): Site['skein'] =>
    async (line, { zone = firstZone, ...options } = {}) => {
      next = options;
      const { isDone, output } = await laptop.run(zone, line);
      assert.equal(
        isDone,
        success,
        `skein ${line} has ${isDone ? 'succeeded' : 'failed'}: ${output}`,
      );
      return output;
    };
  return {
    world,
    machines,
    member: (name) =>
      world.machines.find(({ member }) => member.name === name)?.member ??
      assert.fail(`there is no machine ${name}`),
    database: {
      ...database,
      expectWriting: async () =>
        assert.ok(
          await database.writesWithin(SETTLE_TIMEOUT_SECONDS),
          'the database does not write',
        ),
    },
    skein: expecting(true),
    skeinFails: expecting(false),
    home,
    write: (name, text) => writeFileSync(join(home, name), text),
  };
}

/** Whether the site has settled: of up to three machines and zones, each has its vote, unless there are two. */
function allVote({ zones }: TiedZones): boolean {
  const votes = (count: number): number => (count < 3 ? 1 : 3);
  return [...zones.values()].every((cluster) =>
    cluster.up().every(
      ({
        life: {
          peer: { store },
        },
      }) =>
        store.status().voters.length >= votes(cluster.members().length) &&
        (charterOf(store.view)?.voters.length ?? 0) >= votes(zones.size),
    ),
  );
}

/** `sizes` has the number of machines of each zone. A failure shows the transcript. */
export async function runOnSite(
  sizes: Readonly<Record<string, number>>,
  script: (site: Site) => Promise<void>,
  { seed = 1 }: { readonly seed?: number } = {},
): Promise<void> {
  const registry = createSimulatedRegistry();
  registry.publish('registry.test/db:1', { Cmd: ['simulate', 'polite'] });
  const machines = createInstalledMachines(seed, registry, (member) => zones.of(zoneOf(member)));
  const { extendPorts } = machines;
  const notifications: string[] = [];
  const notices: string[] = [];
  const notifyReceiver: NotifyReceiver = async (receiver, notice) => {
    notifications.push(JSON.stringify(receiver));
    notices.push(JSON.stringify(notice ?? {}));
    return ok(undefined);
  };
  const zones: TiedZones = await raiseZones(seed, sizes, {
    geoVolumes: true,
    extendPorts,
    notifyReceiver: () => notifyReceiver,
  });
  const transcript: string[] = [];
  const world = createWorld(zones, { print: (line) => transcript.push(line), usesFiles: true });
  const home = mkdtempSync(join(tmpdir(), 'skein-site-'));
  try {
    const site = { ...createSite(world, machines, home), notifications, notices, registry };
    site.write('compose.yaml', COMPOSE_FILE);
    site.write('Dockerfile', 'CMD simulate polite\n');
    const violation = await world.run(async () => {
      for (const [name, cluster] of zones.zones) await admitMembers(cluster, name);
      assert.ok(await world.waitFor(() => allVote(zones), SETTLE_TIMEOUT_SECONDS));
      await script(site);
    });
    assert.equal(violation, undefined);
    assert.deepEqual(
      [...zones.zones.values()].flatMap(({ failures }) => failures),
      [],
    );
  } catch (error) {
    console.log(transcript.join('\n'));
    throw error;
  } finally {
    rmSync(home, { recursive: true });
  }
}
