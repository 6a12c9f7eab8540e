// Simulated machines without Skein in three zones, and a laptop with a release archive, SSH and a builder, but no login.

import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeCertificate } from '../../../../actors/objects/users/credentials.ts';
import { createApiAuthority, validity } from '../../../../actors/zone/pki/x509-authority.ts';
import { createZones, type TiedZones } from '../../federated-zones.ts';
import { runCommandProcess } from '../command-process.ts';
import { openLaptop } from '../laptop.ts';
import {
  createInstalledMachines,
  hasService,
  zoneOf,
  type InstalledMachines,
} from '../operations/installed-machines.ts';
import { createInstaller } from '../operations/simulated-installer.ts';
import { createSimulatedRegistry, simulatedBuilder } from '../operations/simulated-registry.ts';
import { createSimulatedSsh, type SimulatedSsh } from '../operations/simulated-ssh.ts';
import type { Authenticate } from '../simulated-api-transport.ts';
import {
  createWorld,
  SHORT_STANDBY_TIMEOUT_MS,
  type Machine,
  type OwnerWorld,
  type ScriptOptions,
} from '../world.ts';
import { digestOf } from '../../../../cli/machines/releases.ts';
import { createFaults, simulatedFaults, type Faults } from '../faults.ts';
import { watchDatabase } from '../operations/database.ts';
import { executableOf } from '../operations/simulated-supervisor.ts';
import { createOutages } from '../outages.ts';
import { publishImages, SIMULATED_PROGRAMS, watchServices } from './simulated-services.ts';
import { archiveOf, FIRST_RELEASE, INTERRUPT_AFTER_MS, MACHINE_COUNTS } from './site.ts';
import type { ProjectSite, ReleaseName, SiteMachine } from './site.ts';

const AUTHORITY_LIFETIME_MS = 10 * 365 * 86_400_000;

export function writeArchive(home: string, release: ReleaseName): void {
  const folder = 'skein-0.1.0';
  mkdirSync(join(home, folder), { recursive: true });
  writeFileSync(join(home, folder, 'skein'), executableOf(release));
  execFileSync('tar', ['-czf', archiveOf(release), `${folder}/skein`], { cwd: home });
}

function describeMachine(
  machine: Machine,
  machines: InstalledMachines,
  ssh: SimulatedSsh,
): SiteMachine {
  const { name, zone, member } = machine;
  return {
    name,
    zone,
    state: () => {
      if (!hasService(member)) return 'bare';
      if (member.standing !== 'gone') return 'installed';
      return ssh.isPurged(machine) || !machines.of(member).isOn ? 'gone' : 'left';
    },
    runsPeer: () => member.life?.peer !== undefined,
    boots: () => machines.of(member).boots,
    reboots: () => machines.of(member).reboots,
    hasRelease: async (release) =>
      (await machines.of(member).supervisor.executable()).digest ===
      digestOf(executableOf(release)),
  };
}

function createMachineFaults(world: OwnerWorld, machines: InstalledMachines): Faults {
  const outages = createOutages(world, {
    cutPower: ({ member }) => machines.cutPower(member),
    turnOn: ({ member }) => machines.boot(member),
  });
  return createFaults(world, world.machines, {
    ...simulatedFaults(outages, world.machines),
    'refuse-reboots': (target) =>
      target.map(({ member }) => {
        machines.of(member).refusesReboots = true;
        return () => (machines.of(member).refusesReboots = false);
      }),
    destroy: (target) => {
      for (const machine of target) {
        outages.powerOff(machine);
        machine.member.standing = 'gone';
      }
      return [];
    },
  });
}

/** Whether a leader of the zone runs, with a majority of its voters. */
function hasQuorum({ machines }: OwnerWorld, zone: string): boolean {
  const peers = machines.filter(
    ({ member, ...machine }) =>
      machine.zone === zone && member.standing !== 'gone' && member.life?.peer !== undefined,
  );
  const statuses = peers.map(({ member }) => member.life?.peer?.store.status());
  const { voters = [] } = statuses.find((status) => status?.role === 'leader') ?? {};
  return peers.filter(({ name }) => voters.includes(name)).length > voters.length / 2;
}

/** A login's certificate is self-signed, so the peer decides whose it is. */
const authenticateLogin =
  (authorities: ReadonlyMap<string, string>): Authenticate =>
  ({ authority = '', skipVerification, certificate }, zone) => {
    const isTrusted = authority.includes(authorities.get(zone)?.trim() ?? zone);
    if (!isTrusted && !skipVerification) return undefined;
    return certificate === undefined
      ? {}
      : { certificate: describeCertificate(new X509Certificate(certificate)) };
  };

export async function openSimulatedSite(
  seed: number,
  { home, print }: ScriptOptions,
): Promise<ProjectSite & { readonly world: OwnerWorld }> {
  const registry = createSimulatedRegistry();
  publishImages(registry);
  const machines = createInstalledMachines(seed, registry, (member) => zones.of(zoneOf(member)));
  const zones: TiedZones = createZones(seed, MACHINE_COUNTS, {
    geoVolumes: true,
    extendPorts: machines.extendPorts,
    timeouts: { standbyMs: SHORT_STANDBY_TIMEOUT_MS },
  });
  const world = createWorld(zones, { print, usesFiles: true });
  const authorities = new Map<string, string>();
  for (const zone of zones.zones.keys()) {
    const period = validity(world.clock.wallMs(), AUTHORITY_LIFETIME_MS);
    authorities.set(zone, (await createApiAuthority(zone, period)).certificate);
  }
  const rootHome = join(home, 'root');
  mkdirSync(rootHome);
  const root = openLaptop(world, rootHome, {
    isQuiet: true,
    interruptAfterMs: () => INTERRUPT_AFTER_MS,
  });
  const ssh = createSimulatedSsh(world, {
    machines,
    root,
    install: createInstaller(world, authorities),
  });
  writeArchive(home, FIRST_RELEASE);

  let commandCount = 0;
  const skein: ProjectSite['skein'] = (line, disturbance) => {
    commandCount++;
    return runCommandProcess(world, line, {
      prompt: 'laptop',
      home,
      environment: {},
      interruptAfterMs: INTERRUPT_AFTER_MS,
      disturbance,
      authenticate: authenticateLogin(authorities),
      builder: simulatedBuilder,
      connections: ssh,
    });
  };
  const described = new Map(
    world.machines.map((machine) => [machine, describeMachine(machine, machines, ssh)]),
  );
  const faults = createMachineFaults(world, machines);
  const database = watchDatabase(world, machines);
  return {
    world,
    machines: [...described.values()],
    home,
    canReplicate: true,
    sharesHome: true,
    programs: SIMULATED_PROGRAMS,
    skein,
    commandCount: () => commandCount,
    writeArchive: async (release) => writeArchive(home, release),
    list: async (zone, resource) => {
      const group = resource === 'deployments' ? 'apis/apps' : 'api';
      const { status, body } = await world.get(zone, `/${group}/v1/${resource}`);
      return status === 200 ? (body as { readonly items: readonly never[] }).items : [];
    },
    hasQuorum: async (zone) => hasQuorum(world, zone),
    database: {
      ...database,
      lastMachine: () =>
        [...described].find(([machine]) => machine === database.lastMachine())?.[1],
    },
    services: watchServices(world, (machine) => described.get(machine)!),
    holdingMachines: () =>
      world.machines
        .filter(({ member }) => machines.of(member).proxy.isHolding())
        .map(({ name }) => name),
    faults,
  };
}
