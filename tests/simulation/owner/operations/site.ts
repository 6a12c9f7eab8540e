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
import { openLaptop, type Laptop } from '../laptop.ts';
import { createWorld, type OwnerWorld } from '../world.ts';
import { watchWriters, type Writer } from '../writers.ts';
import { admitMembers } from './host-resources.ts';
import { createInstalledMachines, zoneOf, type InstalledMachines } from './installed-machines.ts';
import { createSimulatedRegistry, simulatedBuilder } from './simulated-registry.ts';
import { createSimulatedSsh } from './simulated-ssh.ts';

const COMMAND_TIMEOUT_MS = 600_000;
const RECOVERY_TIMEOUT_SECONDS = 180;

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
}

export interface Database {
  /** The name of the machine on which it runs now. */
  readonly machine: () => string | undefined;
  /** Waits until it acknowledges another write. Each start has already been checked for all earlier writes. */
  readonly expectWriting: () => Promise<void>;
  /** The number of its acknowledged writes. */
  readonly writeCount: () => number;
  /** The owner gives up the writes after the first `count`, as by a restore. */
  readonly giveUpAfter: (count: number) => void;
}

export interface Site {
  readonly world: OwnerWorld;
  readonly machines: InstalledMachines;
  readonly member: (name: string | undefined) => Member;
  readonly database: Database;
  /** The receiver of each alert notification so far, as JSON. */
  readonly notifications: readonly string[];
  /** Resolves with the output. Fails the test unless the command succeeds. */
  readonly skein: (line: string, options?: CommandOptions) => Promise<string>;
  /** Resolves with the output. Fails the test if the command succeeds. */
  readonly skeinFails: (line: string, options?: CommandOptions) => Promise<string>;
  /** Writes a file into the project's folder. */
  readonly write: (name: string, text: string) => void;
}

function watchDatabase(world: OwnerWorld, machines: InstalledMachines): Database {
  let acknowledged: readonly number[] = [];
  const checkStart = ({ machine: { member }, path }: Writer): void => {
    const content = new Set(machines.of(member).files.read(path));
    world.note(`the database starts on ${member.name} with ${content.size} writes`);
    const { length: lost } = acknowledged.filter((value) => !content.has(value));
    if (lost > 0)
      world.fail('stale', `the database started on ${member.name} without ${lost} writes`);
    if (writers().length > 1) world.fail('overlap', 'the database runs twice');
  };
  const writers = watchWriters(world, checkStart);
  world.every(1, () => {
    const value = world.clock.wallMs();
    for (const { machine, path } of writers())
      if (machines.of(machine.member).files.append(path, value))
        acknowledged = [...acknowledged, value];
  });
  return {
    machine: () => writers()[0]?.machine.member.name,
    writeCount: () => acknowledged.length,
    giveUpAfter: (count) => (acknowledged = acknowledged.slice(0, count)),
    expectWriting: async () => {
      const before = acknowledged.length;
      const writes = await world.waitFor(
        () => acknowledged.length > before,
        RECOVERY_TIMEOUT_SECONDS,
      );
      assert.ok(writes, 'the database does not write');
    },
  };
}

function createSite(
  world: OwnerWorld,
  machines: InstalledMachines,
  home: string,
): Omit<Site, 'notifications'> {
  const [firstZone = ''] = world.zones.zones.keys();
  let nextInterruptMs = COMMAND_TIMEOUT_MS;
  const connections = createSimulatedSsh(world, () => laptop);
  const laptop: Laptop = openLaptop(world, home, {
    programs: { builder: simulatedBuilder, openConnections: () => connections },
    interruptAfterMs: () => nextInterruptMs,
  });
  const expecting =
    (success: boolean): Site['skein'] =>
    async (line, { zone = firstZone, interruptAfterMs = COMMAND_TIMEOUT_MS } = {}) => {
      nextInterruptMs = interruptAfterMs;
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
    database: watchDatabase(world, machines),
    skein: expecting(true),
    skeinFails: expecting(false),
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
  seed = 1,
): Promise<void> {
  const registry = createSimulatedRegistry();
  registry.publish('registry.test/db:1', { Cmd: ['simulate', 'polite'] });
  const machines = createInstalledMachines(seed, registry, (member) => zones.of(zoneOf(member)));
  const { extendPorts } = machines;
  const notifications: string[] = [];
  const notifyReceiver: NotifyReceiver = async (receiver) =>
    ok(void notifications.push(JSON.stringify(receiver)));
  const zones: TiedZones = await raiseZones(seed, sizes, {
    geoVolumes: true,
    extendPorts,
    notifyReceiver: () => notifyReceiver,
  });
  const transcript: string[] = [];
  const world = createWorld(zones, { print: (line) => transcript.push(line), usesFiles: true });
  const home = mkdtempSync(join(tmpdir(), 'skein-site-'));
  try {
    const site = { ...createSite(world, machines, home), notifications };
    site.write('compose.yaml', COMPOSE_FILE);
    site.write('Dockerfile', 'CMD simulate polite\n');
    const violation = await world.run(async () => {
      for (const [name, cluster] of zones.zones) await admitMembers(cluster, name);
      assert.ok(await world.waitFor(() => allVote(zones), RECOVERY_TIMEOUT_SECONDS));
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
