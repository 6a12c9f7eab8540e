// Machines without Skein in three zones, and a laptop with a release archive, SSH and a builder, but no login.

import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeCertificate } from '../../../../actors/objects/users/credentials.ts';
import { createApiAuthority, validity } from '../../../../actors/zone/pki/x509-authority.ts';
import { createZones, type TiedZones } from '../../federated-zones.ts';
import { runCommandProcess, type CommandResult, type Disturbance } from '../command-process.ts';
import { openLaptop } from '../laptop.ts';
import {
  createInstalledMachines,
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
  type OwnerWorld,
  type ScriptOptions,
} from '../world.ts';
import { publishImages } from './project-files.ts';

export const ARCHIVE = 'release.tar.gz';

const MACHINE_COUNTS = { aws: 6, office: 2, paris: 2 };
const AUTHORITY_LIFETIME_MS = 10 * 365 * 86_400_000;
/** Longer than the timeouts that the owner gives its commands. */
const INTERRUPT_AFTER_MS = 600_000;
/** As much of an executable for x64 as the command line reads. */
const ELF_HEADER = Buffer.from(`7f454c46${'00'.repeat(14)}3e000000`, 'hex');

export interface BareSite {
  readonly world: OwnerWorld;
  readonly machines: InstalledMachines;
  readonly ssh: SimulatedSsh;
  /** The laptop's home folder, which is also that of the project. */
  readonly home: string;
  /** Runs `skein LINE` on the laptop, with whatever login it has. */
  readonly skein: (line: string, disturbance?: Disturbance) => Promise<CommandResult>;
  readonly commandCount: () => number;
}

function writeArchive(home: string): void {
  const folder = 'skein-0.1.0';
  mkdirSync(join(home, folder));
  writeFileSync(join(home, folder, 'skein'), ELF_HEADER);
  execFileSync('tar', ['-czf', ARCHIVE, `${folder}/skein`], { cwd: home });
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

export async function openBareSite(
  seed: number,
  { home, print }: ScriptOptions,
): Promise<BareSite> {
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
  writeArchive(home);

  let commandCount = 0;
  const skein: BareSite['skein'] = (line, disturbance) => {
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
  return { world, machines, ssh, home, skein, commandCount: () => commandCount };
}
